<abi-corpus version='2.1' soname='libapus.so.0'>
  <elf-function-symbols>
    <elf-symbol name='apus_condition_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_condition_triggered' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_describe' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_get' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_load' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_load_section' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_set' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_discard_loan' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_dispose' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_endpoint_mismatch' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_check' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_class_register' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_class_unregister' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_close' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_describe' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_match' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_open' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_guard_condition' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_guard_set' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_host_clean' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_host_directory' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_host_visit' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_loan' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_pair_mismatch' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_pair_route' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_assert_liveliness' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_dispatch' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_fd' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_guid' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_report' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_set_listener' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_worker_count' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_policy_name' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_between' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_both' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_compare' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_either' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_free' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_in' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_is_null' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_like' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_match' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_not' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_open' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_predicate_text' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_begin_coherent' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_end_coherent' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_resume' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_suspend' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_check' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_mismatch' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_reader_default' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_writer_default' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_read' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_read_next' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_read_next_instance' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_read_where' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_available_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_deadline_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_fd' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_guid' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_incompatible_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_inconsistent_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_instance_key' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_liveliness_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_lookup_instance' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_lost_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_matched' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_matched_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_qos' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_query_condition' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_read_condition' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_rejected_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_set_filter' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_set_listener' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_set_qos' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_status_changes' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_status_condition' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_topic' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_wait' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_wait_matched' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_relay_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_relay_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_relay_poll' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_relay_visit' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_return' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_route_reason_text' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_sample_image' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_sample_value' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_shm_reason_text' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_close' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_is_stale' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_open' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_pid' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_time_ns' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_visit' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_status_name' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_strerror' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_subscriber_begin_access' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_subscriber_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_subscriber_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_subscriber_end_access' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_subscriber_readers' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_take' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_take_next' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_take_next_instance' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_take_where' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_builtin' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_check' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_decode' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_encode' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_is_keyed' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_lookup' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_max_bytes' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_program' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_to_idl' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_view' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_unregister' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_version' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_visit_endpoints' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_visit_participants' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_visit_reader_stats' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_visit_stats' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_visit_writer_stats' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_waitset_attach' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_waitset_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_waitset_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_waitset_detach' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_waitset_fd' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_waitset_wait' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_worker_fd' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_worker_poll' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_as' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_cdr' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_loaned' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_many' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_related' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_assert_liveliness' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_deadline_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_flush' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_guid' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_incompatible_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_inconsistent_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_liveliness_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_matched' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_matched_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_qos' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_set_listener' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_set_qos' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_set_strength' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_status_changes' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_status_condition' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_topic' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_wait_acked' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_wait_matched' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
  </elf-function-symbols>
  <elf-variable-symbols>
    <elf-symbol name='apus_blob_type' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_shape_extended_type' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_shape_type' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_bool' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_char' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_float32' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_float64' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_int16' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_int32' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_int64' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_int8' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_octet' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_string' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_uint16' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_uint32' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_uint64' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_uint8' size='128' version='APUS_0' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_access_scope' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_blob' size='24' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_change' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_compare_op' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_config_section' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_destination_order' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_durability' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_extensibility' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_filter_limits' size='16' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_filter_source' size='40' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_history' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_host_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_host_state' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_instance_state' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_known' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_label' size='16' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_listen_on' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_liveliness' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_member' size='56' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_op_code' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_ownership' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_policy' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_rejected' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_relay_event_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_reliability' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_representation' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_result' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_route_reason' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_sequence' size='16' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_shape' size='144' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_shape_extended' size='160' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_shm_reason' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_stats_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_status_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_type_coercion' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_type_consistency' size='6' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_value_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
  </elf-variable-symbols>
  <abi-instr address-size='64' path='interface.c' language='LANG_C11'>
    <type-decl name='bool' size-in-bits='8' id='type-id-1'/>
    <type-decl name='char' size-in-bits='8' id='type-id-2'/>
    <array-type-def dimensions='1' type-id='type-id-2' size-in-bits='1032' id='type-id-3'>
      <subrange length='129' type-id='type-id-4' id='type-id-5'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-2' size-in-bits='1280' id='type-id-6'>
      <subrange length='160' type-id='type-id-4' id='type-id-7'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-2' size-in-bits='512' id='type-id-8'>
      <subrange length='64' type-id='type-id-4' id='type-id-9'/>
    </array-type-def>
    <type-decl name='double' size-in-bits='64' id='type-id-10'/>
    <enum-decl name='apus_access_scope' id='type-id-11'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_SCOPE_INSTANCE' value='0'/>
      <enumerator name='APUS_SCOPE_TOPIC' value='1'/>
      <enumerator name='APUS_SCOPE_GROUP' value='2'/>
    </enum-decl>
    <enum-decl name='apus_change' id='type-id-13'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_ALIVE' value='0'/>
      <enumerator name='APUS_DISPOSE' value='1'/>
      <enumerator name='APUS_UNREGISTER' value='2'/>
      <enumerator name='APUS_DISPOSE_UNREGISTER' value='3'/>
    </enum-decl>
    <enum-decl name='apus_compare_op' id='type-id-14'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_LESS' value='0'/>
      <enumerator name='APUS_LESS_OR_EQUAL' value='1'/>
      <enumerator name='APUS_EQUAL' value='2'/>
      <enumerator name='APUS_NOT_EQUAL' value='3'/>
      <enumerator name='APUS_GREATER_OR_EQUAL' value='4'/>
      <enumerator name='APUS_GREATER' value='5'/>
    </enum-decl>
    <enum-decl name='apus_config_section' id='type-id-15'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_CONFIG_APPLICATION' value='0'/>
      <enumerator name='APUS_CONFIG_WORKER' value='1'/>
    </enum-decl>
    <enum-decl name='apus_destination_order' id='type-id-16'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_BY_RECEPTION' value='0'/>
      <enumerator name='APUS_BY_SOURCE' value='1'/>
    </enum-decl>
    <enum-decl name='apus_durability' id='type-id-17'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_VOLATILE' value='0'/>
      <enumerator name='APUS_TRANSIENT_LOCAL' value='1'/>
      <enumerator name='APUS_TRANSIENT' value='2'/>
      <enumerator name='APUS_PERSISTENT' value='3'/>
    </enum-decl>
    <enum-decl name='apus_extensibility' id='type-id-18'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_FINAL' value='0'/>
      <enumerator name='APUS_APPENDABLE' value='1'/>
      <enumerator name='APUS_MUTABLE' value='2'/>
    </enum-decl>
    <enum-decl name='apus_history' id='type-id-19'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_KEEP_LAST' value='0'/>
      <enumerator name='APUS_KEEP_ALL' value='1'/>
    </enum-decl>
    <enum-decl name='apus_host_kind' id='type-id-20'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_HOST_PROCESS' value='0'/>
      <enumerator name='APUS_HOST_POOL' value='1'/>
      <enumerator name='APUS_HOST_LENT' value='2'/>
      <enumerator name='APUS_HOST_BORROWED' value='3'/>
      <enumerator name='APUS_HOST_NETWORK' value='4'/>
    </enum-decl>
    <enum-decl name='apus_host_state' id='type-id-21'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_HOST_ALIVE' value='0'/>
      <enumerator name='APUS_HOST_SILENT' value='1'/>
      <enumerator name='APUS_HOST_FOREIGN' value='2'/>
      <enumerator name='APUS_HOST_DEAD' value='3'/>
    </enum-decl>
    <enum-decl name='apus_instance_state' id='type-id-22'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_STATE_ALIVE' value='1'/>
      <enumerator name='APUS_STATE_DISPOSED' value='2'/>
      <enumerator name='APUS_STATE_NO_WRITERS' value='4'/>
    </enum-decl>
    <enum-decl name='apus_kind' id='type-id-23'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_KIND_BOOL' value='1'/>
      <enumerator name='APUS_KIND_OCTET' value='2'/>
      <enumerator name='APUS_KIND_CHAR' value='3'/>
      <enumerator name='APUS_KIND_INT8' value='4'/>
      <enumerator name='APUS_KIND_UINT8' value='5'/>
      <enumerator name='APUS_KIND_INT16' value='6'/>
      <enumerator name='APUS_KIND_UINT16' value='7'/>
      <enumerator name='APUS_KIND_INT32' value='8'/>
      <enumerator name='APUS_KIND_UINT32' value='9'/>
      <enumerator name='APUS_KIND_INT64' value='10'/>
      <enumerator name='APUS_KIND_UINT64' value='11'/>
      <enumerator name='APUS_KIND_FLOAT32' value='12'/>
      <enumerator name='APUS_KIND_FLOAT64' value='13'/>
      <enumerator name='APUS_KIND_ENUM' value='14'/>
      <enumerator name='APUS_KIND_BITMASK' value='15'/>
      <enumerator name='APUS_KIND_STRING' value='16'/>
      <enumerator name='APUS_KIND_ARRAY' value='17'/>
      <enumerator name='APUS_KIND_SEQUENCE' value='18'/>
      <enumerator name='APUS_KIND_STRUCT' value='19'/>
      <enumerator name='APUS_KIND_UNION' value='20'/>
    </enum-decl>
    <enum-decl name='apus_known' id='type-id-24'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_KNOWN_DIRECTLY' value='0'/>
      <enumerator name='APUS_KNOWN_SERVER' value='1'/>
      <enumerator name='APUS_KNOWN_BY_SERVER' value='2'/>
    </enum-decl>
    <enum-decl name='apus_listen_on' id='type-id-25'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_LISTEN_DISPATCH' value='0'/>
      <enumerator name='APUS_LISTEN_WORKER' value='1'/>
    </enum-decl>
    <enum-decl name='apus_liveliness' id='type-id-26'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_AUTOMATIC' value='0'/>
      <enumerator name='APUS_MANUAL_BY_PARTICIPANT' value='1'/>
      <enumerator name='APUS_MANUAL_BY_TOPIC' value='2'/>
    </enum-decl>
    <enum-decl name='apus_op_code' id='type-id-27'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_OP_END' value='0'/>
      <enumerator name='APUS_OP_COPY' value='1'/>
      <enumerator name='APUS_OP_BOOLS' value='2'/>
      <enumerator name='APUS_OP_STRING' value='3'/>
      <enumerator name='APUS_OP_NUMBERS' value='4'/>
      <enumerator name='APUS_OP_SEQUENCE' value='5'/>
      <enumerator name='APUS_OP_ARRAY' value='6'/>
      <enumerator name='APUS_OP_NEXT' value='7'/>
      <enumerator name='APUS_OP_OBJECT' value='8'/>
      <enumerator name='APUS_OP_OBJECT_END' value='9'/>
      <enumerator name='APUS_OP_MEMBER' value='10'/>
    </enum-decl>
    <enum-decl name='apus_ownership' id='type-id-28'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_SHARED' value='0'/>
      <enumerator name='APUS_EXCLUSIVE' value='1'/>
    </enum-decl>
    <enum-decl name='apus_policy' id='type-id-29'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_POLICY_NONE' value='0'/>
      <enumerator name='APUS_POLICY_DURABILITY' value='2'/>
      <enumerator name='APUS_POLICY_PRESENTATION' value='3'/>
      <enumerator name='APUS_POLICY_DEADLINE' value='4'/>
      <enumerator name='APUS_POLICY_LATENCY_BUDGET' value='5'/>
      <enumerator name='APUS_POLICY_OWNERSHIP' value='6'/>
      <enumerator name='APUS_POLICY_OWNERSHIP_STRENGTH' value='7'/>
      <enumerator name='APUS_POLICY_LIVELINESS' value='8'/>
      <enumerator name='APUS_POLICY_TIME_BASED_FILTER' value='9'/>
      <enumerator name='APUS_POLICY_PARTITION' value='10'/>
      <enumerator name='APUS_POLICY_RELIABILITY' value='11'/>
      <enumerator name='APUS_POLICY_DESTINATION_ORDER' value='12'/>
      <enumerator name='APUS_POLICY_HISTORY' value='13'/>
      <enumerator name='APUS_POLICY_RESOURCE_LIMITS' value='14'/>
      <enumerator name='APUS_POLICY_WRITER_DATA_LIFECYCLE' value='16'/>
      <enumerator name='APUS_POLICY_READER_DATA_LIFECYCLE' value='17'/>
      <enumerator name='APUS_POLICY_TRANSPORT_PRIORITY' value='20'/>
      <enumerator name='APUS_POLICY_LIFESPAN' value='21'/>
      <enumerator name='APUS_POLICY_DATA_REPRESENTATION' value='23'/>
      <enumerator name='APUS_POLICY_TYPE_CONSISTENCY' value='24'/>
      <enumerator name='APUS_POLICY_COUNT' value='25'/>
      <enumerator name='APUS_POLICY_TOPIC' value='1000'/>
      <enumerator name='APUS_POLICY_TYPE' value='1001'/>
      <enumerator name='APUS_POLICY_BATCH' value='1002'/>
    </enum-decl>
    <enum-decl name='apus_rejected' id='type-id-30'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_REJECTED_NOT' value='0'/>
      <enumerator name='APUS_REJECTED_INSTANCES' value='1'/>
      <enumerator name='APUS_REJECTED_SAMPLES' value='2'/>
      <enumerator name='APUS_REJECTED_PER_INSTANCE' value='3'/>
      <enumerator name='APUS_REJECTED_SLOTS' value='4'/>
      <enumerator name='APUS_REJECTED_KINDS' value='5'/>
    </enum-decl>
    <enum-decl name='apus_relay_event_kind' id='type-id-31'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_RELAY_THREAD' value='0'/>
      <enumerator name='APUS_RELAY_ATTACHED' value='1'/>
      <enumerator name='APUS_RELAY_DETACHED' value='2'/>
      <enumerator name='APUS_RELAY_REFUSED' value='3'/>
      <enumerator name='APUS_RELAY_NETWORK' value='4'/>
    </enum-decl>
    <enum-decl name='apus_reliability' id='type-id-32'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_BEST_EFFORT' value='0'/>
      <enumerator name='APUS_RELIABLE' value='1'/>
    </enum-decl>
    <enum-decl name='apus_representation' id='type-id-33'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_XCDR1' value='0'/>
      <enumerator name='APUS_XCDR2' value='2'/>
    </enum-decl>
    <enum-decl name='apus_result' id='type-id-34'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_OK' value='0'/>
      <enumerator name='APUS_EINVAL' value='-1'/>
      <enumerator name='APUS_ENOMEM' value='-2'/>
      <enumerator name='APUS_ELIMIT' value='-3'/>
      <enumerator name='APUS_ETIMEDOUT' value='-4'/>
      <enumerator name='APUS_EAGAIN' value='-5'/>
      <enumerator name='APUS_ENOTSUP' value='-6'/>
      <enumerator name='APUS_EQOS' value='-7'/>
      <enumerator name='APUS_EFILTER' value='-8'/>
      <enumerator name='APUS_EIO' value='-9'/>
      <enumerator name='APUS_ENODEV' value='-10'/>
      <enumerator name='APUS_EADDRINUSE' value='-11'/>
      <enumerator name='APUS_EDEADLK' value='-12'/>
      <enumerator name='APUS_EIMMUTABLE' value='-13'/>
      <enumerator name='APUS_ECLOSED' value='-14'/>
      <enumerator name='APUS_EENCODING' value='-15'/>
      <enumerator name='APUS_ENOENT' value='-16'/>
      <enumerator name='APUS_EEXIST' value='-17'/>
      <enumerator name='APUS_EPERM' value='-18'/>
    </enum-decl>
    <enum-decl name='apus_route_reason' id='type-id-35'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_ROUTE_NONE' value='0'/>
      <enumerator name='APUS_ROUTE_UNPROVED' value='1'/>
      <enumerator name='APUS_ROUTE_ENDPOINT' value='2'/>
      <enumerator name='APUS_ROUTE_PARTICIPANT' value='3'/>
      <enumerator name='APUS_ROUTE_PROCESS' value='4'/>
      <enumerator name='APUS_ROUTE_SHM' value='5'/>
    </enum-decl>
    <enum-decl name='apus_shm_reason' id='type-id-36'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_SHM_USED' value='0'/>
      <enumerator name='APUS_SHM_POSSIBLE' value='1'/>
      <enumerator name='APUS_SHM_PROCESS' value='2'/>
      <enumerator name='APUS_SHM_OFF' value='3'/>
      <enumerator name='APUS_SHM_NOT_OFFERED' value='4'/>
      <enumerator name='APUS_SHM_HOST' value='5'/>
      <enumerator name='APUS_SHM_GONE' value='6'/>
      <enumerator name='APUS_SHM_VERSION' value='7'/>
      <enumerator name='APUS_SHM_USER' value='8'/>
      <enumerator name='APUS_SHM_DIRECTORY' value='9'/>
      <enumerator name='APUS_SHM_UNREACHABLE' value='10'/>
      <enumerator name='APUS_SHM_READERS' value='11'/>
      <enumerator name='APUS_SHM_MATCHES' value='12'/>
      <enumerator name='APUS_SHM_SIZE' value='13'/>
      <enumerator name='APUS_SHM_MEMORY' value='14'/>
      <enumerator name='APUS_SHM_SILENT' value='15'/>
      <enumerator name='APUS_SHM_REFUSED' value='16'/>
      <enumerator name='APUS_SHM_REASONS' value='17'/>
    </enum-decl>
    <enum-decl name='apus_stats_kind' id='type-id-37'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_STATS_PARTICIPANT' value='0'/>
      <enumerator name='APUS_STATS_WRITER' value='1'/>
      <enumerator name='APUS_STATS_READER' value='2'/>
      <enumerator name='APUS_STATS_MATCHED_READER' value='3'/>
      <enumerator name='APUS_STATS_MATCHED_WRITER' value='4'/>
      <enumerator name='APUS_STATS_RELAY' value='5'/>
    </enum-decl>
    <enum-decl name='apus_status_kind' id='type-id-38'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_STATUS_INCONSISTENT_TOPIC' value='1'/>
      <enumerator name='APUS_STATUS_OFFERED_DEADLINE_MISSED' value='2'/>
      <enumerator name='APUS_STATUS_REQUESTED_DEADLINE_MISSED' value='4'/>
      <enumerator name='APUS_STATUS_OFFERED_INCOMPATIBLE_QOS' value='32'/>
      <enumerator name='APUS_STATUS_REQUESTED_INCOMPATIBLE_QOS' value='64'/>
      <enumerator name='APUS_STATUS_SAMPLE_LOST' value='128'/>
      <enumerator name='APUS_STATUS_SAMPLE_REJECTED' value='256'/>
      <enumerator name='APUS_STATUS_DATA_AVAILABLE' value='1024'/>
      <enumerator name='APUS_STATUS_LIVELINESS_LOST' value='2048'/>
      <enumerator name='APUS_STATUS_LIVELINESS_CHANGED' value='4096'/>
      <enumerator name='APUS_STATUS_PUBLICATION_MATCHED' value='8192'/>
      <enumerator name='APUS_STATUS_SUBSCRIPTION_MATCHED' value='16384'/>
    </enum-decl>
    <enum-decl name='apus_type_coercion' id='type-id-39'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_DISALLOW_TYPE_COERCION' value='0'/>
      <enumerator name='APUS_ALLOW_TYPE_COERCION' value='1'/>
    </enum-decl>
    <enum-decl name='apus_value_kind' id='type-id-40'>
      <underlying-type type-id='type-id-12'/>
      <enumerator name='APUS_VALUE_SIGNED' value='0'/>
      <enumerator name='APUS_VALUE_UNSIGNED' value='1'/>
      <enumerator name='APUS_VALUE_FLOAT' value='2'/>
      <enumerator name='APUS_VALUE_BOOL' value='3'/>
      <enumerator name='APUS_VALUE_TEXT' value='4'/>
      <enumerator name='APUS_VALUE_MEMBER' value='5'/>
    </enum-decl>
    <type-decl name='int' size-in-bits='32' id='type-id-41'/>
    <array-type-def dimensions='1' type-id='type-id-42' size-in-bits='64' id='type-id-43'>
      <subrange length='4' type-id='type-id-4' id='type-id-44'/>
    </array-type-def>
    <type-decl name='long int' size-in-bits='64' id='type-id-45'/>
    <type-decl name='short int' size-in-bits='16' id='type-id-46'/>
    <class-decl name='apus_available_status' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-47'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-48' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_blob' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-49'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kid' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='data' type-id='type-id-51' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_deadline_status' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-52'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='last' type-id='type-id-53' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_endpoint_info' size-in-bits='896' is-struct='yes' visibility='default' id='type-id-54'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='guid' type-id='type-id-55' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='is_writer' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='136'>
        <var-decl name='local' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='topic' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='type_name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='qos' type-id='type-id-57' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='filter_class' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='filter_expression' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='filter_parameters' type-id='type-id-58' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='filter_parameter_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='locators' type-id='type-id-58' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='locator_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='minimal_hash' type-id='type-id-59' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='complete_hash' type-id='type-id-59' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_endpoint_options' size-in-bits='896' is-struct='yes' visibility='default' id='type-id-60'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='topic' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='type' type-id='type-id-61' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='type_name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='qos' type-id='type-id-57' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='worker_idx' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='publisher' type-id='type-id-62' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='subscriber' type-id='type-id-63' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='value_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='480'>
        <var-decl name='loans' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='filter_name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='filter_class' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='filter_expression' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='filter_parameters' type-id='type-id-58' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='filter_parameter_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='filter_error' type-id='type-id-64' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_filter_class' size-in-bits='448' is-struct='yes' visibility='default' id='type-id-65'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='create' type-id='type-id-66' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='destroy' type-id='type-id-67' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='compile' type-id='type-id-68' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='evaluate' type-id='type-id-69' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='finalize' type-id='type-id-70' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='user' type-id='type-id-71' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_filter_error' size-in-bits='1344' is-struct='yes' visibility='default' id='type-id-72'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='position' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='length' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='reason' type-id='type-id-6' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_filter_limits' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-73'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='expression_max_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='expression_max_length' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='parameter_max_count_per_expression' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='parameter_max_length' type-id='type-id-50' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_filter_source' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-74'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='expression' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='parameters' type-id='type-id-58' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='parameter_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='type' type-id='type-id-61' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='type_name' type-id='type-id-56' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_group_options' size-in-bits='64' is-struct='yes' visibility='default' id='type-id-75'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='access_scope' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='8'>
        <var-decl name='coherent_access' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='16'>
        <var-decl name='ordered_access' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='worker_idx' type-id='type-id-50' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_guid' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-55'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_host_row' size-in-bits='704' is-struct='yes' visibility='default' id='type-id-78'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kind' type-id='type-id-20' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='state' type-id='type-id-21' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='pid' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='writer' type-id='type-id-55' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='288'>
        <var-decl name='reader' type-id='type-id-55' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='bytes' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='slot_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='544'>
        <var-decl name='slots' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='slots_used' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='608'>
        <var-decl name='waiting' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='reason' type-id='type-id-41' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_incompatible_status' size-in-bits='1920' is-struct='yes' visibility='default' id='type-id-79'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='last_policy' type-id='type-id-41' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='last' type-id='type-id-55' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='by_policy' type-id='type-id-80' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_inconsistent_status' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-81'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-48' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_label' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-82'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='value' type-id='type-id-83' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_listener' size-in-bits='896' is-struct='yes' visibility='default' id='type-id-84'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='user' type-id='type-id-71' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='on' type-id='type-id-25' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='worker_idx' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='on_offered_incompatible_qos' type-id='type-id-85' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='on_publication_matched' type-id='type-id-86' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='on_liveliness_lost' type-id='type-id-87' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='on_offered_deadline_missed' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='on_requested_incompatible_qos' type-id='type-id-89' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='on_subscription_matched' type-id='type-id-90' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='on_liveliness_changed' type-id='type-id-91' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='on_requested_deadline_missed' type-id='type-id-92' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='on_sample_lost' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='on_sample_rejected' type-id='type-id-94' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='on_data_available' type-id='type-id-95' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='on_inconsistent_topic' type-id='type-id-96' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_liveliness_lost_status' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-97'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-48' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_liveliness_status' size-in-bits='384' is-struct='yes' visibility='default' id='type-id-98'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='alive' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='not_alive' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='alive_change' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='not_alive_change' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='losses' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='losses_change' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='last' type-id='type-id-55' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_lost_status' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-99'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-48' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_matched_status' size-in-bits='448' is-struct='yes' visibility='default' id='type-id-100'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='current' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='current_change' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='total' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='total_change' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='transitions' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='transitions_change' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='last' type-id='type-id-55' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_member' size-in-bits='448' is-struct='yes' visibility='default' id='type-id-101'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='type' type-id='type-id-61' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='offset_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='id' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='key' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='200'>
        <var-decl name='optional' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='208'>
        <var-decl name='external' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='216'>
        <var-decl name='must_understand' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='224'>
        <var-decl name='is_default' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='case_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='cases' type-id='type-id-102' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='default_value' type-id='type-id-71' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_observer' size-in-bits='1280' is-struct='yes' visibility='default' id='type-id-103'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='seen' type-id='type-id-104' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_op' size-in-bits='256' is-struct='yes' visibility='default' id='type-id-105'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='code' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='8'>
        <var-decl name='align' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='16'>
        <var-decl name='dheader' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='24'>
        <var-decl name='index' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='skip' type-id='type-id-106' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='offset_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='size' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='parent' type-id='type-id-61' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_participant_info' size-in-bits='512' is-struct='yes' visibility='default' id='type-id-107'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='guid' type-id='type-id-55' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='vendor' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='lease_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='local' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='352'>
        <var-decl name='known' type-id='type-id-41' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='locators' type-id='type-id-58' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='locator_count' type-id='type-id-50' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_qos' size-in-bits='1344' is-struct='yes' visibility='default' id='type-id-109'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='reliability' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='8'>
        <var-decl name='durability' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='16'>
        <var-decl name='history' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='24'>
        <var-decl name='liveliness' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='ownership' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='40'>
        <var-decl name='destination_order' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='48'>
        <var-decl name='access_scope' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='56'>
        <var-decl name='coherent_access' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='ordered_access' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='72'>
        <var-decl name='autodispose' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='depth' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='max_samples' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='max_instances' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='max_samples_per_instance' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='224'>
        <var-decl name='max_sample_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='max_matches' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='max_blocking_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='deadline_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='latency_budget_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='lease_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='lifespan_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='time_filter_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='time_filter_late' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='736'>
        <var-decl name='strength' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='batch_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='batch_delay_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='896'>
        <var-decl name='autopurge_no_writers_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='960'>
        <var-decl name='autopurge_disposed_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1024'>
        <var-decl name='transport_priority' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1088'>
        <var-decl name='partitions' type-id='type-id-58' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1152'>
        <var-decl name='partition_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1184'>
        <var-decl name='representations' type-id='type-id-43' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1248'>
        <var-decl name='representation_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1280'>
        <var-decl name='consistency' type-id='type-id-110' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_rejected_status' size-in-bits='576' is-struct='yes' visibility='default' id='type-id-111'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='last_reason' type-id='type-id-41' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='last' type-id='type-id-53' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='by_reason' type-id='type-id-112' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_relay_event' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-113'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kind' type-id='type-id-31' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='pid' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='port' type-id='type-id-106' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='80'>
        <var-decl name='thread' type-id='type-id-106' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='text' type-id='type-id-56' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_route' size-in-bits='1664' is-struct='yes' visibility='default' id='type-id-114'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='matched' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='data_reason' type-id='type-id-41' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='acks_reason' type-id='type-id-41' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='data' type-id='type-id-8' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='608'>
        <var-decl name='multicast' type-id='type-id-8' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1120'>
        <var-decl name='acks' type-id='type-id-8' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1632'>
        <var-decl name='shm_reason' type-id='type-id-41' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_sample' size-in-bits='960' is-struct='yes' visibility='default' id='type-id-115'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='payload' type-id='type-id-71' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='payload_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='reserved' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='info' type-id='type-id-116' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_sample_info' size-in-bits='832' is-struct='yes' visibility='default' id='type-id-116'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='writer' type-id='type-id-55' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='seq' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='source_time_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='reception_time_ns' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='instance' type-id='type-id-53' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='instance_state' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='392'>
        <var-decl name='valid_data' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='400'>
        <var-decl name='read_before' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='408'>
        <var-decl name='view_new' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='416'>
        <var-decl name='disposed_generation_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='no_writers_generation_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='480'>
        <var-decl name='sample_rank' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='generation_rank' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='544'>
        <var-decl name='absolute_generation_rank' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='related_writer' type-id='type-id-55' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='related_seq' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='filter_generation' type-id='type-id-48' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_select' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-117'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='instance_states' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='8'>
        <var-decl name='sample_states' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='16'>
        <var-decl name='view_states' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='instance' type-id='type-id-53' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='next_instance' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='related_writer' type-id='type-id-118' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='related_seq' type-id='type-id-108' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_sequence' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-51'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='length' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='capacity' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='data' type-id='type-id-71' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_setting' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-119'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='unit' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='default_value' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='range' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='help' type-id='type-id-56' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_shape' size-in-bits='1152' is-struct='yes' visibility='default' id='type-id-120'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='color' type-id='type-id-3' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1056'>
        <var-decl name='x' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1088'>
        <var-decl name='y' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1120'>
        <var-decl name='shapesize' type-id='type-id-83' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_shape_extended' size-in-bits='1280' is-struct='yes' visibility='default' id='type-id-121'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='color' type-id='type-id-3' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1056'>
        <var-decl name='x' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1088'>
        <var-decl name='y' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1120'>
        <var-decl name='shapesize' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1152'>
        <var-decl name='additional_payload_size' type-id='type-id-51' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_stat' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-122'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='value' type-id='type-id-48' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_stats_row' size-in-bits='512' is-struct='yes' visibility='default' id='type-id-123'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kind' type-id='type-id-37' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='guid' type-id='type-id-55' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='topic' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='problem' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='matched' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='stats' type-id='type-id-124' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='stat_count' type-id='type-id-50' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_type' size-in-bits='1024' is-struct='yes' visibility='default' id='type-id-125'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-56' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='kind' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='72'>
        <var-decl name='extensibility' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='80'>
        <var-decl name='bit_bound' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='size_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='align_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='bound' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='element' type-id='type-id-61' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='members' type-id='type-id-126' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='member_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='labels' type-id='type-id-127' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='label_count' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='480'>
        <var-decl name='default_label' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='plain_xcdr1' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='520'>
        <var-decl name='plain_xcdr2' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='ops_xcdr1' type-id='type-id-128' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='ops_xcdr2' type-id='type-id-128' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='type_information' type-id='type-id-59' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='type_mapping' type-id='type-id-59' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='type_information_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='864'>
        <var-decl name='type_mapping_bytes' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='896'>
        <var-decl name='dims' type-id='type-id-129' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='960'>
        <var-decl name='dim_count' type-id='type-id-50' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_type_consistency' size-in-bits='48' is-struct='yes' visibility='default' id='type-id-110'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kind' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='8'>
        <var-decl name='ignore_sequence_bounds' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='16'>
        <var-decl name='ignore_string_bounds' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='24'>
        <var-decl name='ignore_member_names' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='prevent_type_widening' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='40'>
        <var-decl name='force_type_validation' type-id='type-id-1' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_value' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-130'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kind' type-id='type-id-76' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='' type-id='type-id-131' visibility='default'/>
      </data-member>
    </class-decl>
    <typedef-decl name='__int16_t' type-id='type-id-46' id='type-id-132'/>
    <typedef-decl name='__int32_t' type-id='type-id-41' id='type-id-133'/>
    <typedef-decl name='__int64_t' type-id='type-id-45' id='type-id-134'/>
    <typedef-decl name='__uint16_t' type-id='type-id-135' id='type-id-136'/>
    <typedef-decl name='__uint32_t' type-id='type-id-137' id='type-id-138'/>
    <typedef-decl name='__uint64_t' type-id='type-id-4' id='type-id-139'/>
    <typedef-decl name='__uint8_t' type-id='type-id-140' id='type-id-141'/>
    <typedef-decl name='apus_instance' type-id='type-id-48' id='type-id-53'/>
    <typedef-decl name='int16_t' type-id='type-id-132' id='type-id-42'/>
    <typedef-decl name='int32_t' type-id='type-id-133' id='type-id-83'/>
    <typedef-decl name='int64_t' type-id='type-id-134' id='type-id-108'/>
    <typedef-decl name='size_t' type-id='type-id-4' id='type-id-142'/>
    <typedef-decl name='uint16_t' type-id='type-id-136' id='type-id-106'/>
    <typedef-decl name='uint32_t' type-id='type-id-138' id='type-id-50'/>
    <typedef-decl name='uint64_t' type-id='type-id-139' id='type-id-48'/>
    <typedef-decl name='uint8_t' type-id='type-id-141' id='type-id-76'/>
    <array-type-def dimensions='1' type-id='type-id-48' size-in-bits='1280' id='type-id-104'>
      <subrange length='20' type-id='type-id-4' id='type-id-143'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-48' size-in-bits='1600' id='type-id-80'>
      <subrange length='25' type-id='type-id-4' id='type-id-144'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-48' size-in-bits='320' id='type-id-112'>
      <subrange length='5' type-id='type-id-4' id='type-id-145'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-76' size-in-bits='128' id='type-id-77'>
      <subrange length='16' type-id='type-id-4' id='type-id-146'/>
    </array-type-def>
    <union-decl name='__anonymous_union__' size-in-bits='64' is-anonymous='yes' visibility='default' id='type-id-131'>
      <data-member access='public'>
        <var-decl name='i' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public'>
        <var-decl name='u' type-id='type-id-48' visibility='default'/>
      </data-member>
      <data-member access='public'>
        <var-decl name='f' type-id='type-id-10' visibility='default'/>
      </data-member>
      <data-member access='public'>
        <var-decl name='b' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public'>
        <var-decl name='text' type-id='type-id-56' visibility='default'/>
      </data-member>
    </union-decl>
    <type-decl name='unnamed-enum-underlying-type-32' is-anonymous='yes' size-in-bits='32' alignment-in-bits='32' id='type-id-12'/>
    <type-decl name='unsigned char' size-in-bits='8' id='type-id-140'/>
    <type-decl name='unsigned int' size-in-bits='32' id='type-id-137'/>
    <type-decl name='unsigned long int' size-in-bits='64' id='type-id-4'/>
    <type-decl name='unsigned short int' size-in-bits='16' id='type-id-135'/>
    <pointer-type-def type-id='type-id-47' size-in-bits='64' id='type-id-147'/>
    <pointer-type-def type-id='type-id-148' size-in-bits='64' id='type-id-149'/>
    <pointer-type-def type-id='type-id-149' size-in-bits='64' id='type-id-150'/>
    <pointer-type-def type-id='type-id-151' size-in-bits='64' id='type-id-152'/>
    <pointer-type-def type-id='type-id-52' size-in-bits='64' id='type-id-153'/>
    <pointer-type-def type-id='type-id-154' size-in-bits='64' id='type-id-155'/>
    <pointer-type-def type-id='type-id-155' size-in-bits='64' id='type-id-156'/>
    <pointer-type-def type-id='type-id-72' size-in-bits='64' id='type-id-64'/>
    <pointer-type-def type-id='type-id-79' size-in-bits='64' id='type-id-157'/>
    <pointer-type-def type-id='type-id-81' size-in-bits='64' id='type-id-158'/>
    <pointer-type-def type-id='type-id-97' size-in-bits='64' id='type-id-159'/>
    <pointer-type-def type-id='type-id-98' size-in-bits='64' id='type-id-160'/>
    <pointer-type-def type-id='type-id-99' size-in-bits='64' id='type-id-161'/>
    <pointer-type-def type-id='type-id-100' size-in-bits='64' id='type-id-162'/>
    <pointer-type-def type-id='type-id-103' size-in-bits='64' id='type-id-163'/>
    <pointer-type-def type-id='type-id-105' size-in-bits='64' id='type-id-164'/>
    <pointer-type-def type-id='type-id-165' size-in-bits='64' id='type-id-166'/>
    <pointer-type-def type-id='type-id-166' size-in-bits='64' id='type-id-167'/>
    <pointer-type-def type-id='type-id-168' size-in-bits='64' id='type-id-169'/>
    <pointer-type-def type-id='type-id-169' size-in-bits='64' id='type-id-170'/>
    <pointer-type-def type-id='type-id-171' size-in-bits='64' id='type-id-62'/>
    <pointer-type-def type-id='type-id-62' size-in-bits='64' id='type-id-172'/>
    <pointer-type-def type-id='type-id-109' size-in-bits='64' id='type-id-173'/>
    <pointer-type-def type-id='type-id-174' size-in-bits='64' id='type-id-175'/>
    <pointer-type-def type-id='type-id-175' size-in-bits='64' id='type-id-176'/>
    <pointer-type-def type-id='type-id-111' size-in-bits='64' id='type-id-177'/>
    <pointer-type-def type-id='type-id-178' size-in-bits='64' id='type-id-179'/>
    <pointer-type-def type-id='type-id-179' size-in-bits='64' id='type-id-180'/>
    <pointer-type-def type-id='type-id-114' size-in-bits='64' id='type-id-181'/>
    <pointer-type-def type-id='type-id-115' size-in-bits='64' id='type-id-182'/>
    <pointer-type-def type-id='type-id-116' size-in-bits='64' id='type-id-183'/>
    <pointer-type-def type-id='type-id-184' size-in-bits='64' id='type-id-185'/>
    <pointer-type-def type-id='type-id-185' size-in-bits='64' id='type-id-186'/>
    <pointer-type-def type-id='type-id-187' size-in-bits='64' id='type-id-63'/>
    <pointer-type-def type-id='type-id-63' size-in-bits='64' id='type-id-188'/>
    <pointer-type-def type-id='type-id-189' size-in-bits='64' id='type-id-190'/>
    <pointer-type-def type-id='type-id-190' size-in-bits='64' id='type-id-191'/>
    <pointer-type-def type-id='type-id-192' size-in-bits='64' id='type-id-193'/>
    <pointer-type-def type-id='type-id-193' size-in-bits='64' id='type-id-194'/>
    <pointer-type-def type-id='type-id-195' size-in-bits='64' id='type-id-196'/>
    <pointer-type-def type-id='type-id-197' size-in-bits='64' id='type-id-198'/>
    <pointer-type-def type-id='type-id-199' size-in-bits='64' id='type-id-200'/>
    <pointer-type-def type-id='type-id-201' size-in-bits='64' id='type-id-202'/>
    <pointer-type-def type-id='type-id-2' size-in-bits='64' id='type-id-203'/>
    <qualified-type-def type-id='type-id-151' const='yes' id='type-id-204'/>
    <pointer-type-def type-id='type-id-204' size-in-bits='64' id='type-id-205'/>
    <qualified-type-def type-id='type-id-52' const='yes' id='type-id-206'/>
    <pointer-type-def type-id='type-id-206' size-in-bits='64' id='type-id-207'/>
    <qualified-type-def type-id='type-id-54' const='yes' id='type-id-208'/>
    <pointer-type-def type-id='type-id-208' size-in-bits='64' id='type-id-209'/>
    <qualified-type-def type-id='type-id-60' const='yes' id='type-id-210'/>
    <pointer-type-def type-id='type-id-210' size-in-bits='64' id='type-id-211'/>
    <qualified-type-def type-id='type-id-154' const='yes' id='type-id-212'/>
    <pointer-type-def type-id='type-id-212' size-in-bits='64' id='type-id-213'/>
    <qualified-type-def type-id='type-id-65' const='yes' id='type-id-214'/>
    <pointer-type-def type-id='type-id-214' size-in-bits='64' id='type-id-215'/>
    <qualified-type-def type-id='type-id-73' const='yes' id='type-id-216'/>
    <pointer-type-def type-id='type-id-216' size-in-bits='64' id='type-id-217'/>
    <qualified-type-def type-id='type-id-74' const='yes' id='type-id-218'/>
    <pointer-type-def type-id='type-id-218' size-in-bits='64' id='type-id-219'/>
    <qualified-type-def type-id='type-id-75' const='yes' id='type-id-220'/>
    <pointer-type-def type-id='type-id-220' size-in-bits='64' id='type-id-221'/>
    <qualified-type-def type-id='type-id-55' const='yes' id='type-id-222'/>
    <pointer-type-def type-id='type-id-222' size-in-bits='64' id='type-id-118'/>
    <qualified-type-def type-id='type-id-78' const='yes' id='type-id-223'/>
    <pointer-type-def type-id='type-id-223' size-in-bits='64' id='type-id-224'/>
    <qualified-type-def type-id='type-id-79' const='yes' id='type-id-225'/>
    <pointer-type-def type-id='type-id-225' size-in-bits='64' id='type-id-226'/>
    <qualified-type-def type-id='type-id-81' const='yes' id='type-id-227'/>
    <pointer-type-def type-id='type-id-227' size-in-bits='64' id='type-id-228'/>
    <qualified-type-def type-id='type-id-82' const='yes' id='type-id-229'/>
    <pointer-type-def type-id='type-id-229' size-in-bits='64' id='type-id-127'/>
    <qualified-type-def type-id='type-id-84' const='yes' id='type-id-230'/>
    <pointer-type-def type-id='type-id-230' size-in-bits='64' id='type-id-231'/>
    <qualified-type-def type-id='type-id-97' const='yes' id='type-id-232'/>
    <pointer-type-def type-id='type-id-232' size-in-bits='64' id='type-id-233'/>
    <qualified-type-def type-id='type-id-98' const='yes' id='type-id-234'/>
    <pointer-type-def type-id='type-id-234' size-in-bits='64' id='type-id-235'/>
    <qualified-type-def type-id='type-id-99' const='yes' id='type-id-236'/>
    <pointer-type-def type-id='type-id-236' size-in-bits='64' id='type-id-237'/>
    <qualified-type-def type-id='type-id-100' const='yes' id='type-id-238'/>
    <pointer-type-def type-id='type-id-238' size-in-bits='64' id='type-id-239'/>
    <qualified-type-def type-id='type-id-101' const='yes' id='type-id-240'/>
    <pointer-type-def type-id='type-id-240' size-in-bits='64' id='type-id-126'/>
    <qualified-type-def type-id='type-id-103' const='yes' id='type-id-241'/>
    <pointer-type-def type-id='type-id-241' size-in-bits='64' id='type-id-242'/>
    <qualified-type-def type-id='type-id-105' const='yes' id='type-id-243'/>
    <pointer-type-def type-id='type-id-243' size-in-bits='64' id='type-id-128'/>
    <qualified-type-def type-id='type-id-165' const='yes' id='type-id-244'/>
    <pointer-type-def type-id='type-id-244' size-in-bits='64' id='type-id-245'/>
    <qualified-type-def type-id='type-id-107' const='yes' id='type-id-246'/>
    <pointer-type-def type-id='type-id-246' size-in-bits='64' id='type-id-247'/>
    <qualified-type-def type-id='type-id-168' const='yes' id='type-id-248'/>
    <pointer-type-def type-id='type-id-248' size-in-bits='64' id='type-id-249'/>
    <qualified-type-def type-id='type-id-109' const='yes' id='type-id-250'/>
    <pointer-type-def type-id='type-id-250' size-in-bits='64' id='type-id-57'/>
    <qualified-type-def type-id='type-id-174' const='yes' id='type-id-251'/>
    <pointer-type-def type-id='type-id-251' size-in-bits='64' id='type-id-252'/>
    <qualified-type-def type-id='type-id-111' const='yes' id='type-id-253'/>
    <pointer-type-def type-id='type-id-253' size-in-bits='64' id='type-id-254'/>
    <qualified-type-def type-id='type-id-113' const='yes' id='type-id-255'/>
    <pointer-type-def type-id='type-id-255' size-in-bits='64' id='type-id-256'/>
    <qualified-type-def type-id='type-id-115' const='yes' id='type-id-257'/>
    <pointer-type-def type-id='type-id-257' size-in-bits='64' id='type-id-258'/>
    <qualified-type-def type-id='type-id-117' const='yes' id='type-id-259'/>
    <pointer-type-def type-id='type-id-259' size-in-bits='64' id='type-id-260'/>
    <qualified-type-def type-id='type-id-119' const='yes' id='type-id-261'/>
    <pointer-type-def type-id='type-id-261' size-in-bits='64' id='type-id-262'/>
    <qualified-type-def type-id='type-id-122' const='yes' id='type-id-263'/>
    <pointer-type-def type-id='type-id-263' size-in-bits='64' id='type-id-124'/>
    <qualified-type-def type-id='type-id-184' const='yes' id='type-id-264'/>
    <pointer-type-def type-id='type-id-264' size-in-bits='64' id='type-id-265'/>
    <qualified-type-def type-id='type-id-123' const='yes' id='type-id-266'/>
    <pointer-type-def type-id='type-id-266' size-in-bits='64' id='type-id-267'/>
    <qualified-type-def type-id='type-id-125' const='yes' id='type-id-268'/>
    <pointer-type-def type-id='type-id-268' size-in-bits='64' id='type-id-61'/>
    <pointer-type-def type-id='type-id-61' size-in-bits='64' id='type-id-269'/>
    <qualified-type-def type-id='type-id-130' const='yes' id='type-id-270'/>
    <pointer-type-def type-id='type-id-270' size-in-bits='64' id='type-id-271'/>
    <qualified-type-def type-id='type-id-192' const='yes' id='type-id-272'/>
    <pointer-type-def type-id='type-id-272' size-in-bits='64' id='type-id-273'/>
    <qualified-type-def type-id='type-id-2' const='yes' id='type-id-274'/>
    <pointer-type-def type-id='type-id-274' size-in-bits='64' id='type-id-56'/>
    <qualified-type-def type-id='type-id-56' const='yes' id='type-id-275'/>
    <pointer-type-def type-id='type-id-275' size-in-bits='64' id='type-id-58'/>
    <pointer-type-def type-id='type-id-56' size-in-bits='64' id='type-id-276'/>
    <qualified-type-def type-id='type-id-108' const='yes' id='type-id-277'/>
    <pointer-type-def type-id='type-id-277' size-in-bits='64' id='type-id-102'/>
    <qualified-type-def type-id='type-id-50' const='yes' id='type-id-278'/>
    <pointer-type-def type-id='type-id-278' size-in-bits='64' id='type-id-129'/>
    <qualified-type-def type-id='type-id-76' const='yes' id='type-id-279'/>
    <pointer-type-def type-id='type-id-279' size-in-bits='64' id='type-id-59'/>
    <pointer-type-def type-id='type-id-280' size-in-bits='64' id='type-id-68'/>
    <pointer-type-def type-id='type-id-281' size-in-bits='64' id='type-id-69'/>
    <pointer-type-def type-id='type-id-41' size-in-bits='64' id='type-id-282'/>
    <pointer-type-def type-id='type-id-283' size-in-bits='64' id='type-id-92'/>
    <pointer-type-def type-id='type-id-284' size-in-bits='64' id='type-id-89'/>
    <pointer-type-def type-id='type-id-285' size-in-bits='64' id='type-id-91'/>
    <pointer-type-def type-id='type-id-286' size-in-bits='64' id='type-id-93'/>
    <pointer-type-def type-id='type-id-287' size-in-bits='64' id='type-id-90'/>
    <pointer-type-def type-id='type-id-288' size-in-bits='64' id='type-id-94'/>
    <pointer-type-def type-id='type-id-289' size-in-bits='64' id='type-id-95'/>
    <pointer-type-def type-id='type-id-290' size-in-bits='64' id='type-id-96'/>
    <pointer-type-def type-id='type-id-291' size-in-bits='64' id='type-id-88'/>
    <pointer-type-def type-id='type-id-292' size-in-bits='64' id='type-id-85'/>
    <pointer-type-def type-id='type-id-293' size-in-bits='64' id='type-id-87'/>
    <pointer-type-def type-id='type-id-294' size-in-bits='64' id='type-id-86'/>
    <pointer-type-def type-id='type-id-295' size-in-bits='64' id='type-id-296'/>
    <pointer-type-def type-id='type-id-297' size-in-bits='64' id='type-id-298'/>
    <pointer-type-def type-id='type-id-299' size-in-bits='64' id='type-id-300'/>
    <pointer-type-def type-id='type-id-301' size-in-bits='64' id='type-id-67'/>
    <pointer-type-def type-id='type-id-302' size-in-bits='64' id='type-id-70'/>
    <pointer-type-def type-id='type-id-303' size-in-bits='64' id='type-id-71'/>
    <pointer-type-def type-id='type-id-304' size-in-bits='64' id='type-id-66'/>
    <pointer-type-def type-id='type-id-71' size-in-bits='64' id='type-id-305'/>
    <class-decl name='apus_condition' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-148'/>
    <class-decl name='apus_config' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-151'/>
    <class-decl name='apus_filter' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-154'/>
    <class-decl name='apus_participant' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-165'/>
    <class-decl name='apus_predicate' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-168'/>
    <class-decl name='apus_publisher' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-171'/>
    <class-decl name='apus_reader' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-174'/>
    <class-decl name='apus_relay' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-178'/>
    <class-decl name='apus_stats' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-184'/>
    <class-decl name='apus_subscriber' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-187'/>
    <class-decl name='apus_waitset' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-189'/>
    <class-decl name='apus_writer' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-192'/>
    <type-decl name='void' id='type-id-303'/>
    <function-decl name='apus_condition_destroy' mangled-name='apus_condition_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_condition_destroy@@APUS_0'>
      <parameter type-id='type-id-149'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_condition_triggered' mangled-name='apus_condition_triggered' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_condition_triggered@@APUS_0'>
      <parameter type-id='type-id-149'/>
      <return type-id='type-id-1'/>
    </function-decl>
    <function-decl name='apus_config_create' mangled-name='apus_config_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_create@@APUS_0'>
      <return type-id='type-id-152'/>
    </function-decl>
    <function-decl name='apus_config_describe' mangled-name='apus_config_describe' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_describe@@APUS_0'>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-262'/>
    </function-decl>
    <function-decl name='apus_config_destroy' mangled-name='apus_config_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_destroy@@APUS_0'>
      <parameter type-id='type-id-152'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_config_get' mangled-name='apus_config_get' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_get@@APUS_0'>
      <parameter type-id='type-id-205'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_config_load' mangled-name='apus_config_load' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_load@@APUS_0'>
      <parameter type-id='type-id-152'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_config_load_section' mangled-name='apus_config_load_section' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_load_section@@APUS_0'>
      <parameter type-id='type-id-152'/>
      <parameter type-id='type-id-15'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_config_set' mangled-name='apus_config_set' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_set@@APUS_0'>
      <parameter type-id='type-id-152'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_discard_loan' mangled-name='apus_discard_loan' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_discard_loan@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_dispose' mangled-name='apus_dispose' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_dispose@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_endpoint_mismatch' mangled-name='apus_endpoint_mismatch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_endpoint_mismatch@@APUS_0'>
      <parameter type-id='type-id-209'/>
      <parameter type-id='type-id-209'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_filter_check' mangled-name='apus_filter_check' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_check@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-58'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_filter_class_register' mangled-name='apus_filter_class_register' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_class_register@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-215'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_filter_class_unregister' mangled-name='apus_filter_class_unregister' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_class_unregister@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-56'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_filter_close' mangled-name='apus_filter_close' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_close@@APUS_0'>
      <parameter type-id='type-id-155'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_filter_describe' mangled-name='apus_filter_describe' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_describe@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-58'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_filter_match' mangled-name='apus_filter_match' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_match@@APUS_0'>
      <parameter type-id='type-id-213'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_filter_open' mangled-name='apus_filter_open' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_open@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-58'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-156'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_guard_condition' mangled-name='apus_guard_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_guard_condition@@APUS_0'>
      <parameter type-id='type-id-150'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_guard_set' mangled-name='apus_guard_set' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_guard_set@@APUS_0'>
      <parameter type-id='type-id-149'/>
      <parameter type-id='type-id-1'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_host_clean' mangled-name='apus_host_clean' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_host_clean@@APUS_0'>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-1'/>
      <parameter type-id='type-id-300'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_host_directory' mangled-name='apus_host_directory' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_host_directory@@APUS_0'>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_host_visit' mangled-name='apus_host_visit' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_host_visit@@APUS_0'>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-108'/>
      <parameter type-id='type-id-198'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_loan' mangled-name='apus_loan' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_loan@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-305'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_pair_mismatch' mangled-name='apus_pair_mismatch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_pair_mismatch@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-118'/>
      <parameter type-id='type-id-118'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_pair_route' mangled-name='apus_pair_route' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_pair_route@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-118'/>
      <parameter type-id='type-id-118'/>
      <parameter type-id='type-id-181'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_participant_assert_liveliness' mangled-name='apus_participant_assert_liveliness' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_assert_liveliness@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_participant_create' mangled-name='apus_participant_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_create@@APUS_0'>
      <parameter type-id='type-id-205'/>
      <parameter type-id='type-id-167'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_participant_destroy' mangled-name='apus_participant_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_destroy@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_participant_dispatch' mangled-name='apus_participant_dispatch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_dispatch@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_participant_fd' mangled-name='apus_participant_fd' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_fd@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_participant_guid' mangled-name='apus_participant_guid' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_guid@@APUS_0'>
      <parameter type-id='type-id-245'/>
      <return type-id='type-id-55'/>
    </function-decl>
    <function-decl name='apus_participant_report' mangled-name='apus_participant_report' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_report@@APUS_0'>
      <parameter type-id='type-id-245'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_participant_set_listener' mangled-name='apus_participant_set_listener' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_set_listener@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-231'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_participant_worker_count' mangled-name='apus_participant_worker_count' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_worker_count@@APUS_0'>
      <parameter type-id='type-id-245'/>
      <return type-id='type-id-50'/>
    </function-decl>
    <function-decl name='apus_policy_name' mangled-name='apus_policy_name' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_policy_name@@APUS_0'>
      <parameter type-id='type-id-41'/>
      <return type-id='type-id-56'/>
    </function-decl>
    <function-decl name='apus_predicate_between' mangled-name='apus_predicate_between' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_between@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-271'/>
      <parameter type-id='type-id-271'/>
      <parameter type-id='type-id-170'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_predicate_both' mangled-name='apus_predicate_both' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_both@@APUS_0'>
      <parameter type-id='type-id-249'/>
      <parameter type-id='type-id-249'/>
      <parameter type-id='type-id-170'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_predicate_compare' mangled-name='apus_predicate_compare' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_compare@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-14'/>
      <parameter type-id='type-id-271'/>
      <parameter type-id='type-id-170'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_predicate_either' mangled-name='apus_predicate_either' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_either@@APUS_0'>
      <parameter type-id='type-id-249'/>
      <parameter type-id='type-id-249'/>
      <parameter type-id='type-id-170'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_predicate_free' mangled-name='apus_predicate_free' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_free@@APUS_0'>
      <parameter type-id='type-id-169'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_predicate_in' mangled-name='apus_predicate_in' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_in@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-271'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-170'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_predicate_is_null' mangled-name='apus_predicate_is_null' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_is_null@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-170'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_predicate_like' mangled-name='apus_predicate_like' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_like@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-2'/>
      <parameter type-id='type-id-170'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_predicate_match' mangled-name='apus_predicate_match' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_match@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-170'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_predicate_not' mangled-name='apus_predicate_not' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_not@@APUS_0'>
      <parameter type-id='type-id-249'/>
      <parameter type-id='type-id-170'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_predicate_open' mangled-name='apus_predicate_open' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_open@@APUS_0'>
      <parameter type-id='type-id-249'/>
      <parameter type-id='type-id-156'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_predicate_text' mangled-name='apus_predicate_text' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_text@@APUS_0'>
      <parameter type-id='type-id-249'/>
      <return type-id='type-id-56'/>
    </function-decl>
    <function-decl name='apus_publisher_begin_coherent' mangled-name='apus_publisher_begin_coherent' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_begin_coherent@@APUS_0'>
      <parameter type-id='type-id-62'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_publisher_create' mangled-name='apus_publisher_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_create@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-221'/>
      <parameter type-id='type-id-172'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_publisher_destroy' mangled-name='apus_publisher_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_destroy@@APUS_0'>
      <parameter type-id='type-id-62'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_publisher_end_coherent' mangled-name='apus_publisher_end_coherent' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_end_coherent@@APUS_0'>
      <parameter type-id='type-id-62'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_publisher_resume' mangled-name='apus_publisher_resume' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_resume@@APUS_0'>
      <parameter type-id='type-id-62'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_publisher_suspend' mangled-name='apus_publisher_suspend' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_suspend@@APUS_0'>
      <parameter type-id='type-id-62'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_qos_check' mangled-name='apus_qos_check' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_check@@APUS_0'>
      <parameter type-id='type-id-57'/>
      <parameter type-id='type-id-1'/>
      <parameter type-id='type-id-282'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_qos_mismatch' mangled-name='apus_qos_mismatch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_mismatch@@APUS_0'>
      <parameter type-id='type-id-57'/>
      <parameter type-id='type-id-57'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_qos_reader_default' mangled-name='apus_qos_reader_default' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_reader_default@@APUS_0'>
      <parameter type-id='type-id-173'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_qos_writer_default' mangled-name='apus_qos_writer_default' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_writer_default@@APUS_0'>
      <parameter type-id='type-id-173'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_read' mangled-name='apus_read' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_read@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-182'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-260'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_read_next' mangled-name='apus_read_next' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_read_next@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-183'/>
      <parameter type-id='type-id-260'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_read_next_instance' mangled-name='apus_read_next_instance' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_read_next_instance@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-182'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-53'/>
      <parameter type-id='type-id-260'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_read_where' mangled-name='apus_read_where' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_read_where@@APUS_0'>
      <parameter type-id='type-id-149'/>
      <parameter type-id='type-id-182'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_available_status' mangled-name='apus_reader_available_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_available_status@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-147'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_create' mangled-name='apus_reader_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_create@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-211'/>
      <parameter type-id='type-id-176'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_deadline_status' mangled-name='apus_reader_deadline_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_deadline_status@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-153'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_destroy' mangled-name='apus_reader_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_destroy@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_reader_fd' mangled-name='apus_reader_fd' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_fd@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_guid' mangled-name='apus_reader_guid' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_guid@@APUS_0'>
      <parameter type-id='type-id-252'/>
      <return type-id='type-id-55'/>
    </function-decl>
    <function-decl name='apus_reader_incompatible_status' mangled-name='apus_reader_incompatible_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_incompatible_status@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-157'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_inconsistent_status' mangled-name='apus_reader_inconsistent_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_inconsistent_status@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-158'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_instance_key' mangled-name='apus_reader_instance_key' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_instance_key@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-53'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_liveliness_status' mangled-name='apus_reader_liveliness_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_liveliness_status@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-160'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_lookup_instance' mangled-name='apus_reader_lookup_instance' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_lookup_instance@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-53'/>
    </function-decl>
    <function-decl name='apus_reader_lost_status' mangled-name='apus_reader_lost_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_lost_status@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-161'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_matched' mangled-name='apus_reader_matched' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_matched@@APUS_0'>
      <parameter type-id='type-id-252'/>
      <return type-id='type-id-50'/>
    </function-decl>
    <function-decl name='apus_reader_matched_status' mangled-name='apus_reader_matched_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_matched_status@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-162'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_qos' mangled-name='apus_reader_qos' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_qos@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-173'/>
      <parameter type-id='type-id-276'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_query_condition' mangled-name='apus_reader_query_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_query_condition@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-260'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-58'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-64'/>
      <parameter type-id='type-id-150'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_read_condition' mangled-name='apus_reader_read_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_read_condition@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-260'/>
      <parameter type-id='type-id-150'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_rejected_status' mangled-name='apus_reader_rejected_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_rejected_status@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-177'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_set_filter' mangled-name='apus_reader_set_filter' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_set_filter@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-58'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-64'/>
      <return type-id='type-id-108'/>
    </function-decl>
    <function-decl name='apus_reader_set_listener' mangled-name='apus_reader_set_listener' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_set_listener@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-231'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_set_qos' mangled-name='apus_reader_set_qos' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_set_qos@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-57'/>
      <parameter type-id='type-id-282'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_status_changes' mangled-name='apus_reader_status_changes' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_status_changes@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-242'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_status_condition' mangled-name='apus_reader_status_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_status_condition@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-242'/>
      <parameter type-id='type-id-150'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_topic' mangled-name='apus_reader_topic' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_topic@@APUS_0'>
      <parameter type-id='type-id-252'/>
      <return type-id='type-id-56'/>
    </function-decl>
    <function-decl name='apus_reader_wait' mangled-name='apus_reader_wait' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_wait@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_reader_wait_matched' mangled-name='apus_reader_wait_matched' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_wait_matched@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_relay_create' mangled-name='apus_relay_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_relay_create@@APUS_0'>
      <parameter type-id='type-id-205'/>
      <parameter type-id='type-id-180'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_relay_destroy' mangled-name='apus_relay_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_relay_destroy@@APUS_0'>
      <parameter type-id='type-id-179'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_relay_poll' mangled-name='apus_relay_poll' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_relay_poll@@APUS_0'>
      <parameter type-id='type-id-179'/>
      <parameter type-id='type-id-108'/>
      <parameter type-id='type-id-296'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_relay_visit' mangled-name='apus_relay_visit' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_relay_visit@@APUS_0'>
      <parameter type-id='type-id-179'/>
      <parameter type-id='type-id-298'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_return' mangled-name='apus_return' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_return@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-182'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_route_reason_text' mangled-name='apus_route_reason_text' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_route_reason_text@@APUS_0'>
      <parameter type-id='type-id-41'/>
      <return type-id='type-id-56'/>
    </function-decl>
    <function-decl name='apus_sample_image' mangled-name='apus_sample_image' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_sample_image@@APUS_0'>
      <parameter type-id='type-id-252'/>
      <parameter type-id='type-id-258'/>
      <return type-id='type-id-71'/>
    </function-decl>
    <function-decl name='apus_sample_value' mangled-name='apus_sample_value' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_sample_value@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-258'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_shm_reason_text' mangled-name='apus_shm_reason_text' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_shm_reason_text@@APUS_0'>
      <parameter type-id='type-id-41'/>
      <return type-id='type-id-56'/>
    </function-decl>
    <function-decl name='apus_stats_close' mangled-name='apus_stats_close' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_close@@APUS_0'>
      <parameter type-id='type-id-185'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_stats_is_stale' mangled-name='apus_stats_is_stale' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_is_stale@@APUS_0'>
      <parameter type-id='type-id-265'/>
      <return type-id='type-id-1'/>
    </function-decl>
    <function-decl name='apus_stats_open' mangled-name='apus_stats_open' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_open@@APUS_0'>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-186'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_stats_pid' mangled-name='apus_stats_pid' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_pid@@APUS_0'>
      <parameter type-id='type-id-265'/>
      <return type-id='type-id-50'/>
    </function-decl>
    <function-decl name='apus_stats_time_ns' mangled-name='apus_stats_time_ns' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_time_ns@@APUS_0'>
      <parameter type-id='type-id-265'/>
      <return type-id='type-id-108'/>
    </function-decl>
    <function-decl name='apus_stats_visit' mangled-name='apus_stats_visit' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_visit@@APUS_0'>
      <parameter type-id='type-id-185'/>
      <parameter type-id='type-id-202'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_status_name' mangled-name='apus_status_name' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_status_name@@APUS_0'>
      <parameter type-id='type-id-41'/>
      <return type-id='type-id-56'/>
    </function-decl>
    <function-decl name='apus_strerror' mangled-name='apus_strerror' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_strerror@@APUS_0'>
      <parameter type-id='type-id-41'/>
      <return type-id='type-id-56'/>
    </function-decl>
    <function-decl name='apus_subscriber_begin_access' mangled-name='apus_subscriber_begin_access' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_subscriber_begin_access@@APUS_0'>
      <parameter type-id='type-id-63'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_subscriber_create' mangled-name='apus_subscriber_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_subscriber_create@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-221'/>
      <parameter type-id='type-id-188'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_subscriber_destroy' mangled-name='apus_subscriber_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_subscriber_destroy@@APUS_0'>
      <parameter type-id='type-id-63'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_subscriber_end_access' mangled-name='apus_subscriber_end_access' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_subscriber_end_access@@APUS_0'>
      <parameter type-id='type-id-63'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_subscriber_readers' mangled-name='apus_subscriber_readers' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_subscriber_readers@@APUS_0'>
      <parameter type-id='type-id-63'/>
      <parameter type-id='type-id-260'/>
      <parameter type-id='type-id-176'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_take' mangled-name='apus_take' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_take@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-182'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-260'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_take_next' mangled-name='apus_take_next' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_take_next@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-183'/>
      <parameter type-id='type-id-260'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_take_next_instance' mangled-name='apus_take_next_instance' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_take_next_instance@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-182'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-53'/>
      <parameter type-id='type-id-260'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_take_where' mangled-name='apus_take_where' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_take_where@@APUS_0'>
      <parameter type-id='type-id-149'/>
      <parameter type-id='type-id-182'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_type_builtin' mangled-name='apus_type_builtin' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_builtin@@APUS_0'>
      <parameter type-id='type-id-56'/>
      <return type-id='type-id-61'/>
    </function-decl>
    <function-decl name='apus_type_check' mangled-name='apus_type_check' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_check@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_type_decode' mangled-name='apus_type_decode' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_decode@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-142'/>
      <parameter type-id='type-id-1'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_type_encode' mangled-name='apus_type_encode' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_encode@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-41'/>
      <parameter type-id='type-id-1'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_type_is_keyed' mangled-name='apus_type_is_keyed' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_is_keyed@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <return type-id='type-id-1'/>
    </function-decl>
    <function-decl name='apus_type_lookup' mangled-name='apus_type_lookup' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_lookup@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-118'/>
      <parameter type-id='type-id-108'/>
      <parameter type-id='type-id-269'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_type_max_bytes' mangled-name='apus_type_max_bytes' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_max_bytes@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-41'/>
      <return type-id='type-id-142'/>
    </function-decl>
    <function-decl name='apus_type_program' mangled-name='apus_type_program' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_program@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-41'/>
      <parameter type-id='type-id-164'/>
      <return type-id='type-id-50'/>
    </function-decl>
    <function-decl name='apus_type_to_idl' mangled-name='apus_type_to_idl' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_to_idl@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-203'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_type_view' mangled-name='apus_type_view' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_view@@APUS_0'>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-142'/>
      <parameter type-id='type-id-1'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_unregister' mangled-name='apus_unregister' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_unregister@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_version' mangled-name='apus_version' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_version@@APUS_0'>
      <return type-id='type-id-56'/>
    </function-decl>
    <function-decl name='apus_visit_endpoints' mangled-name='apus_visit_endpoints' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_visit_endpoints@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-196'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_visit_participants' mangled-name='apus_visit_participants' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_visit_participants@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-200'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_visit_reader_stats' mangled-name='apus_visit_reader_stats' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_visit_reader_stats@@APUS_0'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-298'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_visit_stats' mangled-name='apus_visit_stats' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_visit_stats@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-298'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_visit_writer_stats' mangled-name='apus_visit_writer_stats' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_visit_writer_stats@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-298'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_waitset_attach' mangled-name='apus_waitset_attach' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_attach@@APUS_0'>
      <parameter type-id='type-id-190'/>
      <parameter type-id='type-id-149'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_waitset_create' mangled-name='apus_waitset_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_create@@APUS_0'>
      <parameter type-id='type-id-191'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_waitset_destroy' mangled-name='apus_waitset_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_destroy@@APUS_0'>
      <parameter type-id='type-id-190'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_waitset_detach' mangled-name='apus_waitset_detach' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_detach@@APUS_0'>
      <parameter type-id='type-id-190'/>
      <parameter type-id='type-id-149'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_waitset_fd' mangled-name='apus_waitset_fd' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_fd@@APUS_0'>
      <parameter type-id='type-id-190'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_waitset_wait' mangled-name='apus_waitset_wait' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_wait@@APUS_0'>
      <parameter type-id='type-id-190'/>
      <parameter type-id='type-id-150'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_worker_fd' mangled-name='apus_worker_fd' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_worker_fd@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_worker_poll' mangled-name='apus_worker_poll' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_worker_poll@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_write' mangled-name='apus_write' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_write_as' mangled-name='apus_write_as' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_as@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-13'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_write_cdr' mangled-name='apus_write_cdr' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_cdr@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_write_loaned' mangled-name='apus_write_loaned' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_loaned@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_write_many' mangled-name='apus_write_many' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_many@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_write_related' mangled-name='apus_write_related' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_related@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-13'/>
      <parameter type-id='type-id-108'/>
      <parameter type-id='type-id-118'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_assert_liveliness' mangled-name='apus_writer_assert_liveliness' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_assert_liveliness@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_create' mangled-name='apus_writer_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_create@@APUS_0'>
      <parameter type-id='type-id-166'/>
      <parameter type-id='type-id-211'/>
      <parameter type-id='type-id-194'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_deadline_status' mangled-name='apus_writer_deadline_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_deadline_status@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-153'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_destroy' mangled-name='apus_writer_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_destroy@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <return type-id='type-id-303'/>
    </function-decl>
    <function-decl name='apus_writer_flush' mangled-name='apus_writer_flush' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_flush@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_guid' mangled-name='apus_writer_guid' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_guid@@APUS_0'>
      <parameter type-id='type-id-273'/>
      <return type-id='type-id-55'/>
    </function-decl>
    <function-decl name='apus_writer_incompatible_status' mangled-name='apus_writer_incompatible_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_incompatible_status@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-157'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_inconsistent_status' mangled-name='apus_writer_inconsistent_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_inconsistent_status@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-158'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_liveliness_status' mangled-name='apus_writer_liveliness_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_liveliness_status@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-159'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_matched' mangled-name='apus_writer_matched' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_matched@@APUS_0'>
      <parameter type-id='type-id-273'/>
      <return type-id='type-id-50'/>
    </function-decl>
    <function-decl name='apus_writer_matched_status' mangled-name='apus_writer_matched_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_matched_status@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-163'/>
      <parameter type-id='type-id-162'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_qos' mangled-name='apus_writer_qos' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_qos@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-173'/>
      <parameter type-id='type-id-276'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_set_listener' mangled-name='apus_writer_set_listener' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_set_listener@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-231'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_set_qos' mangled-name='apus_writer_set_qos' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_set_qos@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-57'/>
      <parameter type-id='type-id-282'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_set_strength' mangled-name='apus_writer_set_strength' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_set_strength@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-83'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_status_changes' mangled-name='apus_writer_status_changes' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_status_changes@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-242'/>
      <parameter type-id='type-id-50'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_status_condition' mangled-name='apus_writer_status_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_status_condition@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-242'/>
      <parameter type-id='type-id-150'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_topic' mangled-name='apus_writer_topic' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_topic@@APUS_0'>
      <parameter type-id='type-id-273'/>
      <return type-id='type-id-56'/>
    </function-decl>
    <function-decl name='apus_writer_wait_acked' mangled-name='apus_writer_wait_acked' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_wait_acked@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <function-decl name='apus_writer_wait_matched' mangled-name='apus_writer_wait_matched' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_wait_matched@@APUS_0'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-50'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-41'/>
    </function-decl>
    <var-decl name='type_apus_config_section' type-id='type-id-15' mangled-name='type_apus_config_section' visibility='default' elf-symbol-id='type_apus_config_section'/>
    <var-decl name='type_apus_result' type-id='type-id-34' mangled-name='type_apus_result' visibility='default' elf-symbol-id='type_apus_result'/>
    <var-decl name='type_apus_filter_limits' type-id='type-id-73' mangled-name='type_apus_filter_limits' visibility='default' elf-symbol-id='type_apus_filter_limits'/>
    <var-decl name='type_apus_filter_source' type-id='type-id-74' mangled-name='type_apus_filter_source' visibility='default' elf-symbol-id='type_apus_filter_source'/>
    <var-decl name='type_apus_host_state' type-id='type-id-21' mangled-name='type_apus_host_state' visibility='default' elf-symbol-id='type_apus_host_state'/>
    <var-decl name='type_apus_host_kind' type-id='type-id-20' mangled-name='type_apus_host_kind' visibility='default' elf-symbol-id='type_apus_host_kind'/>
    <var-decl name='type_apus_change' type-id='type-id-13' mangled-name='type_apus_change' visibility='default' elf-symbol-id='type_apus_change'/>
    <var-decl name='type_apus_instance_state' type-id='type-id-22' mangled-name='type_apus_instance_state' visibility='default' elf-symbol-id='type_apus_instance_state'/>
    <var-decl name='type_apus_known' type-id='type-id-24' mangled-name='type_apus_known' visibility='default' elf-symbol-id='type_apus_known'/>
    <var-decl name='type_apus_route_reason' type-id='type-id-35' mangled-name='type_apus_route_reason' visibility='default' elf-symbol-id='type_apus_route_reason'/>
    <var-decl name='type_apus_shm_reason' type-id='type-id-36' mangled-name='type_apus_shm_reason' visibility='default' elf-symbol-id='type_apus_shm_reason'/>
    <var-decl name='type_apus_compare_op' type-id='type-id-14' mangled-name='type_apus_compare_op' visibility='default' elf-symbol-id='type_apus_compare_op'/>
    <var-decl name='type_apus_value_kind' type-id='type-id-40' mangled-name='type_apus_value_kind' visibility='default' elf-symbol-id='type_apus_value_kind'/>
    <var-decl name='type_apus_reliability' type-id='type-id-32' mangled-name='type_apus_reliability' visibility='default' elf-symbol-id='type_apus_reliability'/>
    <var-decl name='type_apus_durability' type-id='type-id-17' mangled-name='type_apus_durability' visibility='default' elf-symbol-id='type_apus_durability'/>
    <var-decl name='type_apus_history' type-id='type-id-19' mangled-name='type_apus_history' visibility='default' elf-symbol-id='type_apus_history'/>
    <var-decl name='type_apus_liveliness' type-id='type-id-26' mangled-name='type_apus_liveliness' visibility='default' elf-symbol-id='type_apus_liveliness'/>
    <var-decl name='type_apus_ownership' type-id='type-id-28' mangled-name='type_apus_ownership' visibility='default' elf-symbol-id='type_apus_ownership'/>
    <var-decl name='type_apus_destination_order' type-id='type-id-16' mangled-name='type_apus_destination_order' visibility='default' elf-symbol-id='type_apus_destination_order'/>
    <var-decl name='type_apus_type_coercion' type-id='type-id-39' mangled-name='type_apus_type_coercion' visibility='default' elf-symbol-id='type_apus_type_coercion'/>
    <var-decl name='type_apus_access_scope' type-id='type-id-11' mangled-name='type_apus_access_scope' visibility='default' elf-symbol-id='type_apus_access_scope'/>
    <var-decl name='type_apus_policy' type-id='type-id-29' mangled-name='type_apus_policy' visibility='default' elf-symbol-id='type_apus_policy'/>
    <var-decl name='type_apus_type_consistency' type-id='type-id-110' mangled-name='type_apus_type_consistency' visibility='default' elf-symbol-id='type_apus_type_consistency'/>
    <var-decl name='type_apus_relay_event_kind' type-id='type-id-31' mangled-name='type_apus_relay_event_kind' visibility='default' elf-symbol-id='type_apus_relay_event_kind'/>
    <var-decl name='type_apus_stats_kind' type-id='type-id-37' mangled-name='type_apus_stats_kind' visibility='default' elf-symbol-id='type_apus_stats_kind'/>
    <var-decl name='type_apus_status_kind' type-id='type-id-38' mangled-name='type_apus_status_kind' visibility='default' elf-symbol-id='type_apus_status_kind'/>
    <var-decl name='type_apus_rejected' type-id='type-id-30' mangled-name='type_apus_rejected' visibility='default' elf-symbol-id='type_apus_rejected'/>
    <var-decl name='type_apus_listen_on' type-id='type-id-25' mangled-name='type_apus_listen_on' visibility='default' elf-symbol-id='type_apus_listen_on'/>
    <var-decl name='type_apus_kind' type-id='type-id-23' mangled-name='type_apus_kind' visibility='default' elf-symbol-id='type_apus_kind'/>
    <var-decl name='type_apus_extensibility' type-id='type-id-18' mangled-name='type_apus_extensibility' visibility='default' elf-symbol-id='type_apus_extensibility'/>
    <var-decl name='type_apus_sequence' type-id='type-id-51' mangled-name='type_apus_sequence' visibility='default' elf-symbol-id='type_apus_sequence'/>
    <var-decl name='type_apus_member' type-id='type-id-101' mangled-name='type_apus_member' visibility='default' elf-symbol-id='type_apus_member'/>
    <var-decl name='type_apus_label' type-id='type-id-82' mangled-name='type_apus_label' visibility='default' elf-symbol-id='type_apus_label'/>
    <var-decl name='type_apus_op_code' type-id='type-id-27' mangled-name='type_apus_op_code' visibility='default' elf-symbol-id='type_apus_op_code'/>
    <var-decl name='type_apus_representation' type-id='type-id-33' mangled-name='type_apus_representation' visibility='default' elf-symbol-id='type_apus_representation'/>
    <var-decl name='type_apus_shape' type-id='type-id-120' mangled-name='type_apus_shape' visibility='default' elf-symbol-id='type_apus_shape'/>
    <var-decl name='type_apus_shape_extended' type-id='type-id-121' mangled-name='type_apus_shape_extended' visibility='default' elf-symbol-id='type_apus_shape_extended'/>
    <var-decl name='type_apus_blob' type-id='type-id-49' mangled-name='type_apus_blob' visibility='default' elf-symbol-id='type_apus_blob'/>
    <var-decl name='apus_type_bool' type-id='type-id-268' mangled-name='apus_type_bool' visibility='default' elf-symbol-id='apus_type_bool@@APUS_0'/>
    <var-decl name='apus_type_char' type-id='type-id-268' mangled-name='apus_type_char' visibility='default' elf-symbol-id='apus_type_char@@APUS_0'/>
    <var-decl name='apus_type_octet' type-id='type-id-268' mangled-name='apus_type_octet' visibility='default' elf-symbol-id='apus_type_octet@@APUS_0'/>
    <var-decl name='apus_type_int16' type-id='type-id-268' mangled-name='apus_type_int16' visibility='default' elf-symbol-id='apus_type_int16@@APUS_0'/>
    <var-decl name='apus_type_int32' type-id='type-id-268' mangled-name='apus_type_int32' visibility='default' elf-symbol-id='apus_type_int32@@APUS_0'/>
    <var-decl name='apus_type_int8' type-id='type-id-268' mangled-name='apus_type_int8' visibility='default' elf-symbol-id='apus_type_int8@@APUS_0'/>
    <var-decl name='apus_type_uint16' type-id='type-id-268' mangled-name='apus_type_uint16' visibility='default' elf-symbol-id='apus_type_uint16@@APUS_0'/>
    <var-decl name='apus_type_uint8' type-id='type-id-268' mangled-name='apus_type_uint8' visibility='default' elf-symbol-id='apus_type_uint8@@APUS_0'/>
    <var-decl name='apus_type_float32' type-id='type-id-268' mangled-name='apus_type_float32' visibility='default' elf-symbol-id='apus_type_float32@@APUS_0'/>
    <var-decl name='apus_type_float64' type-id='type-id-268' mangled-name='apus_type_float64' visibility='default' elf-symbol-id='apus_type_float64@@APUS_0'/>
    <var-decl name='apus_type_int64' type-id='type-id-268' mangled-name='apus_type_int64' visibility='default' elf-symbol-id='apus_type_int64@@APUS_0'/>
    <var-decl name='apus_type_uint32' type-id='type-id-268' mangled-name='apus_type_uint32' visibility='default' elf-symbol-id='apus_type_uint32@@APUS_0'/>
    <var-decl name='apus_type_uint64' type-id='type-id-268' mangled-name='apus_type_uint64' visibility='default' elf-symbol-id='apus_type_uint64@@APUS_0'/>
    <var-decl name='apus_type_string' type-id='type-id-268' mangled-name='apus_type_string' visibility='default' elf-symbol-id='apus_type_string@@APUS_0'/>
    <var-decl name='apus_blob_type' type-id='type-id-268' mangled-name='apus_blob_type' visibility='default' elf-symbol-id='apus_blob_type@@APUS_0'/>
    <var-decl name='apus_shape_extended_type' type-id='type-id-268' mangled-name='apus_shape_extended_type' visibility='default' elf-symbol-id='apus_shape_extended_type@@APUS_0'/>
    <var-decl name='apus_shape_type' type-id='type-id-268' mangled-name='apus_shape_type' visibility='default' elf-symbol-id='apus_shape_type@@APUS_0'/>
    <function-type size-in-bits='64' id='type-id-195'>
      <parameter type-id='type-id-209'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-1'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-197'>
      <parameter type-id='type-id-224'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-1'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-199'>
      <parameter type-id='type-id-247'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-1'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-201'>
      <parameter type-id='type-id-267'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-1'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-280'>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-219'/>
      <parameter type-id='type-id-305'/>
      <return type-id='type-id-41'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-281'>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-61'/>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-142'/>
      <return type-id='type-id-41'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-283'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-207'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-284'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-226'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-285'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-235'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-286'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-237'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-287'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-239'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-288'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-254'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-289'>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-290'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-175'/>
      <parameter type-id='type-id-228'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-291'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-207'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-292'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-226'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-293'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-233'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-294'>
      <parameter type-id='type-id-193'/>
      <parameter type-id='type-id-239'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-295'>
      <parameter type-id='type-id-256'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-297'>
      <parameter type-id='type-id-124'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-299'>
      <parameter type-id='type-id-56'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-301'>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-302'>
      <parameter type-id='type-id-71'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-303'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-304'>
      <parameter type-id='type-id-217'/>
      <parameter type-id='type-id-71'/>
      <return type-id='type-id-71'/>
    </function-type>
  </abi-instr>
</abi-corpus>
