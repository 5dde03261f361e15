/* SPDX-License-Identifier: Apache-2.0 */
/* Included in the table of test_routes.c: each case, and what it sees. */
{"in order", in_order,
 " 1:1n 1:2n 1:3n 1:4n 1:5n 2:6n 2:7n 2:8n; 1:9; lost 0 rejected 0 available 9;"
 " acked 0"},
{"best effort", best_effort,
 " 1:1n 1:2n 1:3n 1:4n; lost 0 rejected 0 available 4;"},
{"keep last", keep_last,
 " 1:4n 1:5n 1:6n 2:14n 2:15n 2:16n; lost 6 rejected 0 available 12;"},
{"keep all pushes back", keep_all_pushes_back,
 " 12 written, then: timed out; 1:1n 1:2n;[15:timed out] 1:3 1:4 1:5 1:6; 1:7 1:8"
 " 1:9 1:10; 1:11 1:12 1:13 1:14; none; lost 0 rejected 3 available 14;"},
{"waits for room", waits_for_room,
 "[3:timed out] 1:1n 1:2n 1:3n;"},
{"filter", filter,
 " 1:6n 1:7n 1:8n 1:9n; 1:1n 1:2n 1:3n 1:4n 1:5n 1:6n 1:7n 1:8n 1:9n; 1:12 1:13"
 " 1:14 1:16; 1:10 1:11 1:12 1:13 1:14 1:3 1:16 2:15n; 1:1 1:2; lost 0 rejected 0"
 " available 12; acked 0"},
{"filter best effort", filter_best_effort,
 " 1:2n 1:7n; none; 1:101 1:102; lost 0 rejected 0 available 4;"},
{"query", query,
 " 0; 1; 1:3n 1:4n; 1:3r 1:4r; 0; 1:1 1:2 1:5 1:6;"},
{"late joiner", late_joiner,
 " 1:3n 1:4n 1:5n 2:6n 2:7n 3:8n disposed 3:-n disposed; 1:9n; 1:9; 2:6n 2:7n"
 " 2:10n 3:8n disposed 3:-n disposed 1:9n; lost 0 rejected 0 available 5;"},
{"lifecycle", lifecycle,
 " 1:1n disposed 1:2n disposed 1:-n disposed 2:3n no writers 2:-n no writers; 1:4n"
 " (1,0) 2:5n (0,1); 2:- disposed (0,1); 0 none;"},
{"writer leaves", writer_leaves,
 " 1:1n no writers 1:2n no writers 1:-n no writers 2:3n; matched 1 total 2"
 " transitions 3 alive 1 not 0; matched 0 total 1 success"},
{"ownership", ownership,
 " 1:1n 1:2n 1:11n 1:12n 2:5n; 1:6; 2:- no writers 1:14;"},
{"many", many,
 " 0:1n 0:2n 0:3n 1:11n 1:12n 1:13n 2:21n 2:22n 2:23n; lost 0 rejected 0 available"
 " 9; 2:21n 2:22n 2:23n; lost 0 rejected 0 available 3; none; lost 0 rejected 0"
 " available 0;"},
{"lifespan", lifespan,
 " 1:3n; lost 0 rejected 0 available 3;"},
{"deadline", deadline,
 " 0; missed yes yes; 1:1n;"},
{"separation", separation,
 " 1:1n 2:4n; lost 0 rejected 0 available 2;"},
{"by source", by_source,
 " 1:1n 1:3n 1:4n 1:2n; none;"},
{"related", related,
 " 1:7n answers 42; 1:1 1:2 1:7 answers 41;"},
{"coherent topic", coherent_topic,
 " 1:1n; 1:2 1:3 2:4n; 1:5 1:6; 1:- no writers 2:- no writers; lost 2 rejected 0"
 " available 6;"},
{"coherent filtered", coherent_filtered,
 " 1:1n 1:2n 1:4n 1:6n 1:7n; lost 0 rejected 0 available 5;"},
{"coherent filtered best effort", coherent_filtered_best_effort,
 " 1:1n 1:2n 1:4n 1:6n 1:7n; lost 0 rejected 0 available 5;"},
{"filter lifecycle", filter_lifecycle,
 " 1:6n disposed 1:7n disposed 1:-n disposed; 2:6n no writers 2:7n no writers 2:8n"
 " no writers 2:-n no writers; 1:1n (1,0) 1:2n (1,0) 1:1n (1,0); lost 0 rejected 0"
 " available 8;"},
{"filter ownership", filter_ownership,
 " 1:11n 1:12n 1:13n; 1:14 1:17; lost 0 rejected 0 available 5;"},
{"coherent group", coherent_group,
 " none; none; 1:10n 1:11n; 1:12n; none; none; 1:20 1:21; 1:22; 1:30; lost 0"
 " rejected 0 available 4; lost 0 rejected 0 available 3;"},
{"ordered group", ordered_group,
 " 0; 1:1n; 1:2; 1:3n; 1:4; 1:5; 1:6;"},
{"batches", batches,
 " none; 1:1n 1:2n 1:3n; 1:5; 10; 2:20n 2:21n 2:22n 2:23n 2:24n 2:25n 2:26n 2:27n"
 " 2:28n 2:29n;"},
{"incompatible", incompatible,
 " 1 11 1 11; none;"},
{"coherent, old", coherent_old,
 " 1:0n 2:0n 3:0n 4:200n;"},
{"coherent, a member displaced", coherent_displaced,
 " 2:200n;"},
{"refused, and its writer gone", refused_and_gone,
 " lost 1 rejected 1 available 2;"},
{"full, and its writer asserts", full_and_asserted,
 " alive 0; alive 1;"},
{"coherent, slow reader", coherent_slow,
 " 1:1n 2:1n; 1:2 2:2; 1:3 2:3; 1:4 2:4;"},
{"full of expired samples", full_of_expired,
 " 0;"},
