<abi-corpus version='2.1' soname='libapus.so.0'>
  <elf-function-symbols>
    <elf-symbol name='apus_codec_get_strings' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_codec_put_strings' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_codec_shared_header' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_condition_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_condition_triggered' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_describe' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_get' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_is_undeclared' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_load' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_load_environment' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_load_section' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_load_variables' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_origin' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_profiles' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_set' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_config_set_user_data' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_discard_loan' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_dispose' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_endpoint_info_added_keys' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_endpoint_info_data' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_endpoint_info_feeds_another' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_endpoint_info_origin' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_endpoint_info_takes_identities' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_endpoint_mismatch' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_feed_holdings' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_feed_new' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_feed_request_read' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_feed_write' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_check' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_class_register' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_class_unregister' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_close' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_describe' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_describe_with' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_match' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_open' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_filter_open_with' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_graph_watch_create' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_graph_watch_destroy' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_guard_condition' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_guard_set' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_host_clean' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_host_directory' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_host_visit' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_key_hasher_create' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_key_hasher_destroy' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_key_hasher_hash' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_last_error' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_limit_blocking' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_loan' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_loan_sequences' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_log_failure' version='APUS_0.6' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_log_flush' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_nic_test' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_notifier_arm' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_notifier_destroy' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_notifier_fd' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_pair_mismatch' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_pair_route' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_assert_liveliness' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_diagnose' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_dispatch' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_fd' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_guid' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_info_data' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_info_process' version='APUS_0.7' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_info_unseen' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_on_transmit' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_profiles' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_report' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_set_listener' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_participant_set_user_data' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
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
    <elf-symbol name='apus_profile_apply' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_profile_of_topic' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_profiles_text' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_begin_coherent' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_end_coherent' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_resume' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_publisher_suspend' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_check' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_from_profile' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_mismatch' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_parse' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_reader_default' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_visit_words' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_qos_writer_default' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_await_types' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_key' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_reader_acknowledge' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_reader_destroy' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_reader_lease_left' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_reader_losses' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_reader_mark' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_reader_new' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_reader_reject' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_reader_resume' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_reader_unmark' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_sample_arrival' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_sample_origin' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_sample_previous' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_sample_standard' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_raw_settle_type' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_read' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_read_next' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_read_next_instance' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_read_where' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_available_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_deadline_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_fd' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_guid' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_historical_status' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_incompatible_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_inconsistent_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_instance_key' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_liveliness_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_lookup_instance' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_lost_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_matched' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_matched_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_new' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_notifier_create' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_on_historical_data' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_position' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_qos' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_query_condition' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_read_condition' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_rejected_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_resume_state' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_sample_count' version='APUS_0.6' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_set_data' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_set_filter' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_set_listener' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_set_never_block' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_set_qos' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_set_watch_list' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_status_changes' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_status_condition' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_topic' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_unwatch' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_wait' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_wait_filter' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_wait_for_historical_data' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_wait_matched' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reader_watch' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_reception_wall_time' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_relay_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_relay_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_relay_poll' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_relay_visit' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_replier_create' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_replier_destroy' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_replier_new' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_replier_reader' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_replier_receive' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_replier_send' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_replier_send_cdr' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_replier_send_encoded' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_replier_writer' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_request_id_of' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_call' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_cancel' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_create' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_destroy' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_new' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_oldest' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_reader' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_receive' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_receive_sample' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_repliers' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_send' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_send_cdr' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_send_encoded' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_set_correlator' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_wait_replier' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_requester_writer' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_return' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_call' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_client_create' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_client_create_with' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_client_destroy' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_client_has_server' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_client_reader' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_client_send' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_client_send_encoded' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_client_take' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_client_take_loan' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_client_writer' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_context_add_node' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_context_create' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_context_destroy' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_context_graph_sample' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_context_graph_type' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_context_participant' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_dds_topic' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_dds_type_name' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_error' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_graph_type' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_message_init' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_node_create' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_node_destroy' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_node_participant' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_publisher_destroy' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_publisher_new' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_qos' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_resolve' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_service_create' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_service_create_with' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_service_destroy' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_service_reader' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_service_respond' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_service_respond_encoded' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_service_take' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_service_take_loan' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_subscription_destroy' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_subscription_new' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_topic_name' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_type_hash' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_type_name' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_types_add' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_types_add_schema' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_types_at' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_types_create' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_types_destroy' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_ros_types_load' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_route_reason_text' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_sample_image' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_sample_value' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_set_log_handler' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_set_log_rate' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_shm_reason_text' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_close' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_find' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_is_stale' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_open' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_pid' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_time_ns' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_stats_visit' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_status_name' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_store_same_type' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_store_set_answers' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_store_set_counter' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_store_suspend' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_strerror' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_subscriber_begin_access' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_subscriber_create' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_subscriber_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_subscriber_end_access' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_subscriber_readers' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_take' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_take_many' version='APUS_0.6' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_take_next' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_take_next_instance' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_take_where' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_build' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_builtin' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_builtin_of_hash' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_check' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_decode' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_differs_in_fast_dds' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_encode' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_fetch' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_free' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_idl_name' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_is_keyed' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_lookup' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_max_bytes' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_opaque' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_program' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_refuse_member' version='APUS_0.6' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_to_idl' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_type_view' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_udp_close' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_udp_condition' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_udp_dropped' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_udp_open' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_udp_port' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_udp_receive' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_udp_send' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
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
    <elf-symbol name='apus_write_cdr_with' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_encoded' version='APUS_0.3' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_loaned' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_many' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_raw' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_related' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_write_with' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_assert_liveliness' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_deadline_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_destroy' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_flush' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_guid' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_incompatible_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_inconsistent_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_linger' version='APUS_0.8' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_liveliness_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_matched' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_matched_status' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_new' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_notifier_create' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_qos' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_set_data' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_set_demote_after' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_set_listener' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_set_next_number' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_set_qos' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_set_rate_limit' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_set_strength' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_status_changes' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_status_condition' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_stored_number' version='APUS_0.4' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_stored_number_step' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_topic' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_wait_acked' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_wait_acked_step' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_wait_discovered' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_wait_matched' version='APUS_0' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_wait_stored' version='APUS_0.2' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='apus_writer_wait_stored_step' version='APUS_0.5' is-default-version='yes' type='func-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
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
    <elf-symbol name='apus_type_wchar' size='128' version='APUS_0.6' is-default-version='yes' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_access_scope' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_arrival' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_blob' size='24' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_change' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_codec' size='64' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_codec_key' size='24' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_compare_op' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_config_origin' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_config_section' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_destination_order' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_durability' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_extensibility' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_feed_doubt' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_feed_lack' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_feed_reach' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_feed_tag' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_filter_limits' size='16' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_filter_source' size='40' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_graph_change' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_historical_state' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_history' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_host_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_host_state' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_instance_state' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_known' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_label' size='16' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_listen_on' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_liveliness' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_log_level' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_member' size='56' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_nic_check' size='32' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_nic_result' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_op_code' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_ownership' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_policy' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_qos_rules' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_rejected' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_relay_event_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_reliability' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_representation' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_result' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_resume_state' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_ros_channel' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_ros_constant' size='24' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_ros_flag' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_ros_profile' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_route_reason' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_sample_state' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_shape' size='144' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_shape_extended' size='160' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_shm_reason' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_start' size='16' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_stats_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_status_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_store_counter' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_store_question' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_type_coercion' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_type_consistency' size='6' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_value_kind' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_view_state' size='4' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
    <elf-symbol name='type_apus_watch_list' size='24' type='object-type' binding='global-binding' visibility='default-visibility' is-defined='yes'/>
  </elf-variable-symbols>
  <abi-instr address-size='64' path='interface.c' language='LANG_C11'>
    <array-type-def dimensions='1' type-id='type-id-1' size-in-bits='30720' id='type-id-2'>
      <subrange length='160' type-id='type-id-3' id='type-id-4'/>
    </array-type-def>
    <type-decl name='bool' size-in-bits='8' id='type-id-5'/>
    <type-decl name='char' size-in-bits='8' id='type-id-6'/>
    <array-type-def dimensions='1' type-id='type-id-6' size-in-bits='1032' id='type-id-7'>
      <subrange length='129' type-id='type-id-3' id='type-id-8'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-6' size-in-bits='1280' id='type-id-9'>
      <subrange length='160' type-id='type-id-3' id='type-id-4'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-6' size-in-bits='1920' id='type-id-10'>
      <subrange length='240' type-id='type-id-3' id='type-id-11'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-6' size-in-bits='32768' id='type-id-12'>
      <subrange length='4096' type-id='type-id-3' id='type-id-13'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-6' size-in-bits='512' id='type-id-14'>
      <subrange length='64' type-id='type-id-3' id='type-id-15'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-16' size-in-bits='4096' id='type-id-17'>
      <subrange length='64' type-id='type-id-3' id='type-id-15'/>
    </array-type-def>
    <type-decl name='double' size-in-bits='64' id='type-id-18'/>
    <enum-decl name='apus_access_scope' id='type-id-19'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_SCOPE_INSTANCE' value='0'/>
      <enumerator name='APUS_SCOPE_TOPIC' value='1'/>
      <enumerator name='APUS_SCOPE_GROUP' value='2'/>
    </enum-decl>
    <enum-decl name='apus_arrival' id='type-id-21'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_ARRIVAL_AWAITED' value='0'/>
      <enumerator name='APUS_ARRIVAL_PUSHED' value='1'/>
      <enumerator name='APUS_ARRIVAL_LIVE' value='2'/>
    </enum-decl>
    <enum-decl name='apus_change' id='type-id-22'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_ALIVE' value='0'/>
      <enumerator name='APUS_DISPOSE' value='1'/>
      <enumerator name='APUS_UNREGISTER' value='2'/>
      <enumerator name='APUS_DISPOSE_UNREGISTER' value='3'/>
    </enum-decl>
    <enum-decl name='apus_compare_op' id='type-id-23'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_LESS' value='0'/>
      <enumerator name='APUS_LESS_OR_EQUAL' value='1'/>
      <enumerator name='APUS_EQUAL' value='2'/>
      <enumerator name='APUS_NOT_EQUAL' value='3'/>
      <enumerator name='APUS_GREATER_OR_EQUAL' value='4'/>
      <enumerator name='APUS_GREATER' value='5'/>
    </enum-decl>
    <enum-decl name='apus_config_origin' id='type-id-24'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_ORIGIN_DEFAULT' value='0'/>
      <enumerator name='APUS_ORIGIN_CALL' value='1'/>
      <enumerator name='APUS_ORIGIN_FILE' value='2'/>
      <enumerator name='APUS_ORIGIN_ENVIRONMENT' value='3'/>
    </enum-decl>
    <enum-decl name='apus_config_section' id='type-id-25'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_CONFIG_APPLICATION' value='0'/>
      <enumerator name='APUS_CONFIG_WORKER' value='1'/>
    </enum-decl>
    <enum-decl name='apus_destination_order' id='type-id-26'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_BY_RECEPTION' value='0'/>
      <enumerator name='APUS_BY_SOURCE' value='1'/>
    </enum-decl>
    <enum-decl name='apus_durability' id='type-id-27'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_VOLATILE' value='0'/>
      <enumerator name='APUS_TRANSIENT_LOCAL' value='1'/>
      <enumerator name='APUS_TRANSIENT' value='2'/>
      <enumerator name='APUS_PERSISTENT' value='3'/>
    </enum-decl>
    <enum-decl name='apus_extensibility' id='type-id-28'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_FINAL' value='0'/>
      <enumerator name='APUS_APPENDABLE' value='1'/>
      <enumerator name='APUS_MUTABLE' value='2'/>
    </enum-decl>
    <enum-decl name='apus_feed_doubt' id='type-id-29'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_FEED_DOUBTS_ORDER' value='0'/>
      <enumerator name='APUS_FEED_DOUBTS_VALUE' value='1'/>
      <enumerator name='APUS_FEED_DOUBTS_WRITER' value='2'/>
      <enumerator name='APUS_FEED_DOUBTS_RACE' value='3'/>
      <enumerator name='APUS_FEED_DOUBTS_KEY' value='4'/>
      <enumerator name='APUS_FEED_DOUBTS_VERSION' value='5'/>
      <enumerator name='APUS_FEED_DOUBTS_DEPTH' value='6'/>
      <enumerator name='APUS_FEED_DOUBTS_STREAM' value='7'/>
      <enumerator name='APUS_FEED_DOUBT_COUNT' value='8'/>
    </enum-decl>
    <enum-decl name='apus_feed_lack' id='type-id-30'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_FEED_LACKS_DISPOSE' value='1'/>
      <enumerator name='APUS_FEED_LACKS_VALUE' value='2'/>
    </enum-decl>
    <enum-decl name='apus_feed_reach' id='type-id-31'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_FEED_REACH_NONE' value='1'/>
      <enumerator name='APUS_FEED_REACH_BRIEF' value='2'/>
      <enumerator name='APUS_FEED_REACH_LONG' value='3'/>
    </enum-decl>
    <enum-decl name='apus_feed_tag' id='type-id-32'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_FEED_HEARD' value='1'/>
      <enumerator name='APUS_FEED_REMOVED' value='5'/>
      <enumerator name='APUS_FEED_PROGRESS' value='6'/>
      <enumerator name='APUS_FEED_CAUGHT_UP' value='7'/>
      <enumerator name='APUS_FEED_NEXT' value='8'/>
      <enumerator name='APUS_FEED_LATER' value='9'/>
      <enumerator name='APUS_FEED_REPEATS' value='10'/>
      <enumerator name='APUS_FEED_STANDBY' value='11'/>
      <enumerator name='APUS_FEED_LACKS' value='12'/>
      <enumerator name='APUS_FEED_RESTORED' value='13'/>
      <enumerator name='APUS_FEED_STANDBY_LATER' value='14'/>
      <enumerator name='APUS_FEED_PRIVATE' value='16'/>
      <enumerator name='APUS_FEED_OPERAND' value='28'/>
      <enumerator name='APUS_FEED_COVERED' value='15'/>
      <enumerator name='APUS_FEED_REPLACES' value='27'/>
      <enumerator name='APUS_FEED_MISSING' value='29'/>
      <enumerator name='APUS_FEED_MISSING_VALUES' value='24'/>
      <enumerator name='APUS_FEED_UNSUITED' value='30'/>
      <enumerator name='APUS_FEED_PRECEDES' value='31'/>
      <enumerator name='APUS_FEED_HORIZON' value='26'/>
      <enumerator name='APUS_FEED_DOUBTS' value='25'/>
      <enumerator name='APUS_FEED_UNSENT' value='23'/>
      <enumerator name='APUS_FEED_SERVED' value='22'/>
      <enumerator name='APUS_FEED_VALUE' value='32'/>
      <enumerator name='APUS_FEED_FLAG_EVENT' value='8'/>
      <enumerator name='APUS_FEED_FLAG_LIVE' value='16'/>
    </enum-decl>
    <enum-decl name='apus_graph_change' id='type-id-33'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_GRAPH_APPEARED' value='0'/>
      <enumerator name='APUS_GRAPH_CHANGED' value='1'/>
      <enumerator name='APUS_GRAPH_LEFT' value='2'/>
      <enumerator name='APUS_GRAPH_EXPIRED' value='3'/>
    </enum-decl>
    <enum-decl name='apus_historical_state' id='type-id-34'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_HISTORICAL_NO_SOURCE' value='0'/>
      <enumerator name='APUS_HISTORICAL_PENDING' value='1'/>
      <enumerator name='APUS_HISTORICAL_COMPLETE' value='2'/>
    </enum-decl>
    <enum-decl name='apus_history' id='type-id-35'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_KEEP_LAST' value='0'/>
      <enumerator name='APUS_KEEP_ALL' value='1'/>
    </enum-decl>
    <enum-decl name='apus_host_kind' id='type-id-36'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_HOST_PROCESS' value='0'/>
      <enumerator name='APUS_HOST_POOL' value='1'/>
      <enumerator name='APUS_HOST_LENT' value='2'/>
      <enumerator name='APUS_HOST_BORROWED' value='3'/>
      <enumerator name='APUS_HOST_NETWORK' value='4'/>
    </enum-decl>
    <enum-decl name='apus_host_state' id='type-id-37'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_HOST_ALIVE' value='0'/>
      <enumerator name='APUS_HOST_SILENT' value='1'/>
      <enumerator name='APUS_HOST_FOREIGN' value='2'/>
      <enumerator name='APUS_HOST_DEAD' value='3'/>
    </enum-decl>
    <enum-decl name='apus_instance_state' id='type-id-38'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_STATE_ALIVE' value='1'/>
      <enumerator name='APUS_STATE_DISPOSED' value='2'/>
      <enumerator name='APUS_STATE_NO_WRITERS' value='4'/>
    </enum-decl>
    <enum-decl name='apus_kind' id='type-id-39'>
      <underlying-type type-id='type-id-20'/>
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
    <enum-decl name='apus_known' id='type-id-40'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_KNOWN_DIRECTLY' value='0'/>
      <enumerator name='APUS_KNOWN_SERVER' value='1'/>
      <enumerator name='APUS_KNOWN_BY_SERVER' value='2'/>
    </enum-decl>
    <enum-decl name='apus_listen_on' id='type-id-41'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_LISTEN_DISPATCH' value='0'/>
      <enumerator name='APUS_LISTEN_WORKER' value='1'/>
    </enum-decl>
    <enum-decl name='apus_liveliness' id='type-id-42'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_AUTOMATIC' value='0'/>
      <enumerator name='APUS_MANUAL_BY_PARTICIPANT' value='1'/>
      <enumerator name='APUS_MANUAL_BY_TOPIC' value='2'/>
    </enum-decl>
    <enum-decl name='apus_log_level' id='type-id-43'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_LOG_OFF' value='0'/>
      <enumerator name='APUS_LOG_ERROR' value='1'/>
      <enumerator name='APUS_LOG_WARNING' value='2'/>
      <enumerator name='APUS_LOG_INFO' value='3'/>
      <enumerator name='APUS_LOG_DEBUG' value='4'/>
    </enum-decl>
    <enum-decl name='apus_nic_result' id='type-id-44'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_NIC_PASSED' value='0'/>
      <enumerator name='APUS_NIC_FAILED' value='1'/>
      <enumerator name='APUS_NIC_UNTESTED' value='2'/>
      <enumerator name='APUS_NIC_WARNING' value='3'/>
      <enumerator name='APUS_NIC_DETAIL' value='4'/>
    </enum-decl>
    <enum-decl name='apus_op_code' id='type-id-45'>
      <underlying-type type-id='type-id-20'/>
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
      <enumerator name='APUS_OP_CODEC' value='11'/>
    </enum-decl>
    <enum-decl name='apus_ownership' id='type-id-46'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_SHARED' value='0'/>
      <enumerator name='APUS_EXCLUSIVE' value='1'/>
    </enum-decl>
    <enum-decl name='apus_policy' id='type-id-47'>
      <underlying-type type-id='type-id-20'/>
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
    <enum-decl name='apus_qos_rules' id='type-id-48'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_QOS_DEFAULTS' value='0'/>
      <enumerator name='APUS_QOS_OVERRIDES' value='1'/>
    </enum-decl>
    <enum-decl name='apus_rejected' id='type-id-49'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_REJECTED_NOT' value='0'/>
      <enumerator name='APUS_REJECTED_INSTANCES' value='1'/>
      <enumerator name='APUS_REJECTED_SAMPLES' value='2'/>
      <enumerator name='APUS_REJECTED_PER_INSTANCE' value='3'/>
      <enumerator name='APUS_REJECTED_SLOTS' value='4'/>
      <enumerator name='APUS_REJECTED_KINDS' value='5'/>
    </enum-decl>
    <enum-decl name='apus_relay_event_kind' id='type-id-50'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_RELAY_THREAD' value='0'/>
      <enumerator name='APUS_RELAY_ATTACHED' value='1'/>
      <enumerator name='APUS_RELAY_DETACHED' value='2'/>
      <enumerator name='APUS_RELAY_REFUSED' value='3'/>
      <enumerator name='APUS_RELAY_NETWORK' value='4'/>
    </enum-decl>
    <enum-decl name='apus_reliability' id='type-id-51'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_BEST_EFFORT' value='0'/>
      <enumerator name='APUS_RELIABLE' value='1'/>
    </enum-decl>
    <enum-decl name='apus_representation' id='type-id-52'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_XCDR1' value='0'/>
      <enumerator name='APUS_XCDR2' value='2'/>
    </enum-decl>
    <enum-decl name='apus_result' id='type-id-53'>
      <underlying-type type-id='type-id-20'/>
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
      <enumerator name='APUS_ELOST' value='-19'/>
    </enum-decl>
    <enum-decl name='apus_resume_state' id='type-id-54'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_RESUME_WAITING' value='0'/>
      <enumerator name='APUS_RESUME_REPLAYING' value='1'/>
      <enumerator name='APUS_RESUME_LIVE' value='2'/>
    </enum-decl>
    <enum-decl name='apus_ros_channel' id='type-id-55'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_ROS_TOPIC' value='0'/>
      <enumerator name='APUS_ROS_REQUESTS' value='1'/>
      <enumerator name='APUS_ROS_RESPONSES' value='2'/>
    </enum-decl>
    <enum-decl name='apus_ros_flag' id='type-id-56'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_ROS_DDS_NAME' value='1'/>
      <enumerator name='APUS_ROS_IGNORE_LOCAL' value='2'/>
    </enum-decl>
    <enum-decl name='apus_ros_profile' id='type-id-57'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_ROS_DEFAULT' value='0'/>
      <enumerator name='APUS_ROS_SENSOR_DATA' value='1'/>
      <enumerator name='APUS_ROS_LATCHED' value='2'/>
      <enumerator name='APUS_ROS_PARAMETERS' value='3'/>
      <enumerator name='APUS_ROS_ROSOUT' value='4'/>
    </enum-decl>
    <enum-decl name='apus_route_reason' id='type-id-58'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_ROUTE_NONE' value='0'/>
      <enumerator name='APUS_ROUTE_UNPROVED' value='1'/>
      <enumerator name='APUS_ROUTE_ENDPOINT' value='2'/>
      <enumerator name='APUS_ROUTE_PARTICIPANT' value='3'/>
      <enumerator name='APUS_ROUTE_PROCESS' value='4'/>
      <enumerator name='APUS_ROUTE_SHM' value='5'/>
    </enum-decl>
    <enum-decl name='apus_sample_state' id='type-id-59'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_SAMPLE_READ' value='1'/>
      <enumerator name='APUS_SAMPLE_NOT_READ' value='2'/>
    </enum-decl>
    <enum-decl name='apus_shm_reason' id='type-id-60'>
      <underlying-type type-id='type-id-20'/>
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
    <enum-decl name='apus_stats_kind' id='type-id-61'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_STATS_PARTICIPANT' value='0'/>
      <enumerator name='APUS_STATS_WRITER' value='1'/>
      <enumerator name='APUS_STATS_READER' value='2'/>
      <enumerator name='APUS_STATS_MATCHED_READER' value='3'/>
      <enumerator name='APUS_STATS_MATCHED_WRITER' value='4'/>
      <enumerator name='APUS_STATS_RELAY' value='5'/>
    </enum-decl>
    <enum-decl name='apus_status_kind' id='type-id-62'>
      <underlying-type type-id='type-id-20'/>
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
      <enumerator name='APUS_STATUS_HISTORICAL_DATA' value='16777216'/>
    </enum-decl>
    <enum-decl name='apus_store_counter' id='type-id-63'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_STORE_CAUGHT_UP' value='0'/>
      <enumerator name='APUS_STORE_PEERS' value='1'/>
      <enumerator name='APUS_STORE_DAMAGED' value='2'/>
      <enumerator name='APUS_STORE_DIFFERENCES' value='3'/>
      <enumerator name='APUS_STORE_WAL_BYTES' value='4'/>
    </enum-decl>
    <enum-decl name='apus_store_question' id='type-id-64'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_STORE_HAS_SERVED' value='1'/>
      <enumerator name='APUS_STORE_LAST_NUMBER' value='2'/>
      <enumerator name='APUS_STORE_CONFLICT' value='3'/>
    </enum-decl>
    <enum-decl name='apus_type_coercion' id='type-id-65'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_DISALLOW_TYPE_COERCION' value='0'/>
      <enumerator name='APUS_ALLOW_TYPE_COERCION' value='1'/>
    </enum-decl>
    <enum-decl name='apus_value_kind' id='type-id-66'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_VALUE_SIGNED' value='0'/>
      <enumerator name='APUS_VALUE_UNSIGNED' value='1'/>
      <enumerator name='APUS_VALUE_FLOAT' value='2'/>
      <enumerator name='APUS_VALUE_BOOL' value='3'/>
      <enumerator name='APUS_VALUE_TEXT' value='4'/>
      <enumerator name='APUS_VALUE_MEMBER' value='5'/>
    </enum-decl>
    <enum-decl name='apus_view_state' id='type-id-67'>
      <underlying-type type-id='type-id-20'/>
      <enumerator name='APUS_VIEW_NEW' value='1'/>
      <enumerator name='APUS_VIEW_NOT_NEW' value='2'/>
    </enum-decl>
    <type-decl name='int' size-in-bits='32' id='type-id-68'/>
    <array-type-def dimensions='1' type-id='type-id-69' size-in-bits='64' id='type-id-70'>
      <subrange length='4' type-id='type-id-3' id='type-id-71'/>
    </array-type-def>
    <type-decl name='long int' size-in-bits='64' id='type-id-72'/>
    <type-decl name='short int' size-in-bits='16' id='type-id-73'/>
    <class-decl name='apus_available_status' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-74'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-75' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_blob' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-76'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kid' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='data' type-id='type-id-78' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_bytes' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-79'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='data' type-id='type-id-80' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='truncated' type-id='type-id-5' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_codec' size-in-bits='512' is-struct='yes' visibility='default' id='type-id-81'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='apus_head' type-id='type-id-82' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='encode' type-id='type-id-83' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='decode' type-id='type-id-84' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='key_of_payload' type-id='type-id-85' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='key_of_sample' type-id='type-id-83' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_codec_arena' size-in-bits='256' is-struct='yes' visibility='default' id='type-id-86'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='memory' type-id='type-id-87' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='used' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='room' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='borrow' type-id='type-id-5' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_codec_key' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-89'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='out' type-id='type-id-87' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='at' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='room' type-id='type-id-88' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_codec_member' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-90'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='start' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='stop' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='id' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='must_understand' type-id='type-id-5' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_datagram' size-in-bits='256' is-struct='yes' visibility='default' id='type-id-91'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='bytes' type-id='type-id-80' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='length' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='from' type-id='type-id-92' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='reception_time_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_deadline_status' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-94'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='last' type-id='type-id-95' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_encoder' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-96'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='payload_bytes' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='encode' type-id='type-id-97' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='user' type-id='type-id-80' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_endpoint_data' size-in-bits='384' is-struct='yes' visibility='default' id='type-id-98'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='user_data' type-id='type-id-79' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='topic_data' type-id='type-id-79' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='group_data' type-id='type-id-79' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_endpoint_info' size-in-bits='896' is-struct='yes' visibility='default' id='type-id-99'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='guid' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='is_writer' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='136'>
        <var-decl name='local' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='topic' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='type_name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='qos' type-id='type-id-101' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='filter_class' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='filter_expression' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='filter_parameters' type-id='type-id-102' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='filter_parameter_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='locators' type-id='type-id-102' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='locator_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='minimal_hash' type-id='type-id-103' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='complete_hash' type-id='type-id-103' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_endpoint_options' size-in-bits='896' is-struct='yes' visibility='default' id='type-id-104'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='topic' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='type' type-id='type-id-105' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='type_name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='qos' type-id='type-id-101' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='worker_idx' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='publisher' type-id='type-id-106' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='subscriber' type-id='type-id-107' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='value_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='480'>
        <var-decl name='loans' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='filter_name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='filter_class' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='filter_expression' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='filter_parameters' type-id='type-id-102' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='filter_parameter_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='filter_error' type-id='type-id-108' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_feed_range' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-109'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='origin' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='first' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='last' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='time_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_feed_request' size-in-bits='30912' is-struct='yes' visibility='default' id='type-id-110'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='number' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='is_open' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='time_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='last' type-id='type-id-2' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_filter_class' size-in-bits='448' is-struct='yes' visibility='default' id='type-id-111'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='create' type-id='type-id-112' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='destroy' type-id='type-id-113' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='compile' type-id='type-id-114' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='evaluate' type-id='type-id-115' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='finalize' type-id='type-id-116' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='user' type-id='type-id-80' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_filter_error' size-in-bits='1344' is-struct='yes' visibility='default' id='type-id-117'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='position' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='length' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='reason' type-id='type-id-9' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_filter_limits' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-118'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='expression_max_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='expression_max_length' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='parameter_max_count_per_expression' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='parameter_max_length' type-id='type-id-77' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_filter_source' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-119'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='expression' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='parameters' type-id='type-id-102' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='parameter_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='type' type-id='type-id-105' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='type_name' type-id='type-id-16' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_finding' size-in-bits='256' is-struct='yes' visibility='default' id='type-id-120'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='area' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='subject' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='text' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='fix' type-id='type-id-16' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_graph_event' size-in-bits='256' is-struct='yes' visibility='default' id='type-id-121'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='change' type-id='type-id-68' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='participant' type-id='type-id-122' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='endpoint' type-id='type-id-123' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='keyed' type-id='type-id-5' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_group_options' size-in-bits='64' is-struct='yes' visibility='default' id='type-id-124'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='access_scope' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='8'>
        <var-decl name='coherent_access' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='16'>
        <var-decl name='ordered_access' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='worker_idx' type-id='type-id-77' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_guid' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-100'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='bytes' type-id='type-id-126' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_historical_status' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-127'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='state' type-id='type-id-68' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_host_row' size-in-bits='704' is-struct='yes' visibility='default' id='type-id-128'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kind' type-id='type-id-36' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='state' type-id='type-id-37' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='pid' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='writer' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='288'>
        <var-decl name='reader' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='bytes' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='slot_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='544'>
        <var-decl name='slots' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='slots_used' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='608'>
        <var-decl name='waiting' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='reason' type-id='type-id-68' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_incompatible_status' size-in-bits='1920' is-struct='yes' visibility='default' id='type-id-129'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='last_policy' type-id='type-id-68' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='last' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='by_policy' type-id='type-id-130' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_inconsistent_status' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-131'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-75' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_label' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-132'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='value' type-id='type-id-133' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_listener' size-in-bits='896' is-struct='yes' visibility='default' id='type-id-134'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='user' type-id='type-id-80' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='on' type-id='type-id-41' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='worker_idx' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='on_offered_incompatible_qos' type-id='type-id-135' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='on_publication_matched' type-id='type-id-136' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='on_liveliness_lost' type-id='type-id-137' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='on_offered_deadline_missed' type-id='type-id-138' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='on_requested_incompatible_qos' type-id='type-id-139' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='on_subscription_matched' type-id='type-id-140' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='on_liveliness_changed' type-id='type-id-141' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='on_requested_deadline_missed' type-id='type-id-142' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='on_sample_lost' type-id='type-id-143' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='on_sample_rejected' type-id='type-id-144' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='on_data_available' type-id='type-id-145' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='on_inconsistent_topic' type-id='type-id-146' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_liveliness_lost_status' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-147'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-75' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_liveliness_status' size-in-bits='384' is-struct='yes' visibility='default' id='type-id-148'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='alive' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='not_alive' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='alive_change' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='not_alive_change' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='losses' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='losses_change' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='last' type-id='type-id-100' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_lost_status' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-149'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-75' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_matched_status' size-in-bits='448' is-struct='yes' visibility='default' id='type-id-150'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='current' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='current_change' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='total' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='total_change' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='transitions' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='transitions_change' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='last' type-id='type-id-100' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_member' size-in-bits='448' is-struct='yes' visibility='default' id='type-id-151'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='type' type-id='type-id-105' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='offset_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='id' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='key' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='200'>
        <var-decl name='optional' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='208'>
        <var-decl name='external' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='216'>
        <var-decl name='must_understand' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='224'>
        <var-decl name='is_default' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='case_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='cases' type-id='type-id-152' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='default_value' type-id='type-id-80' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_nic_check' size-in-bits='256' is-struct='yes' visibility='default' id='type-id-153'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='result' type-id='type-id-68' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='text' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='fix' type-id='type-id-16' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_nic_test_options' size-in-bits='640' is-struct='yes' visibility='default' id='type-id-154'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='size' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='peer' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='interface' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='port' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='224'>
        <var-decl name='group_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='timeout_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='visit' type-id='type-id-155' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='flap' type-id='type-id-113' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='measure' type-id='type-id-156' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='is_stopped' type-id='type-id-157' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='user' type-id='type-id-80' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_observer' size-in-bits='1280' is-struct='yes' visibility='default' id='type-id-158'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='seen' type-id='type-id-159' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_op' size-in-bits='256' is-struct='yes' visibility='default' id='type-id-82'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='code' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='8'>
        <var-decl name='align' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='16'>
        <var-decl name='dheader' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='24'>
        <var-decl name='index' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='skip' type-id='type-id-160' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='offset_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='size' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='parent' type-id='type-id-105' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_participant_info' size-in-bits='512' is-struct='yes' visibility='default' id='type-id-161'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='guid' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='vendor' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='lease_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='local' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='352'>
        <var-decl name='known' type-id='type-id-68' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='locators' type-id='type-id-102' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='locator_count' type-id='type-id-77' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_qos' size-in-bits='1344' is-struct='yes' visibility='default' id='type-id-162'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='reliability' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='8'>
        <var-decl name='durability' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='16'>
        <var-decl name='history' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='24'>
        <var-decl name='liveliness' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='ownership' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='40'>
        <var-decl name='destination_order' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='48'>
        <var-decl name='access_scope' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='56'>
        <var-decl name='coherent_access' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='ordered_access' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='72'>
        <var-decl name='autodispose' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='depth' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='max_samples' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='max_instances' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='max_samples_per_instance' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='224'>
        <var-decl name='max_sample_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='max_matches' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='max_blocking_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='deadline_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='latency_budget_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='lease_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='lifespan_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='time_filter_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='time_filter_late' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='736'>
        <var-decl name='strength' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='batch_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='batch_delay_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='896'>
        <var-decl name='autopurge_no_writers_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='960'>
        <var-decl name='autopurge_disposed_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1024'>
        <var-decl name='transport_priority' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1088'>
        <var-decl name='partitions' type-id='type-id-102' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1152'>
        <var-decl name='partition_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1184'>
        <var-decl name='representations' type-id='type-id-70' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1248'>
        <var-decl name='representation_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1280'>
        <var-decl name='consistency' type-id='type-id-163' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_qos_error' size-in-bits='2048' is-struct='yes' visibility='default' id='type-id-164'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='position' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='length' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='reason' type-id='type-id-10' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_qos_names' size-in-bits='36864' is-struct='yes' visibility='default' id='type-id-165'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='partitions' type-id='type-id-17' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='4096'>
        <var-decl name='text' type-id='type-id-12' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_raw_handler' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-166'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='on_sample' type-id='type-id-167' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='has_room' type-id='type-id-168' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='user' type-id='type-id-80' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_raw_key_forms' size-in-bits='20896' is-struct='yes' visibility='default' id='type-id-169'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='hash' type-id='type-id-126' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='fast_dds_hash' type-id='type-id-126' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='fast_dds_3_hash' type-id='type-id-126' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='payload_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='416'>
        <var-decl name='payload' type-id='type-id-170' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_raw_losses' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-171'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='lost' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='too_large' type-id='type-id-75' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_raw_sample' size-in-bits='512' is-struct='yes' visibility='default' id='type-id-172'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='writer' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='seq' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='reception_time_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='source_time_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='payload' type-id='type-id-80' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='payload_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='416'>
        <var-decl name='kind' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='424'>
        <var-decl name='key_only' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='key_hash' type-id='type-id-103' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_reader_options' size-in-bits='1088' is-struct='yes' visibility='default' id='type-id-173'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='size' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='topic' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='type' type-id='type-id-105' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='type_name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='qos' type-id='type-id-101' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='data' type-id='type-id-174' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='subscriber' type-id='type-id-107' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='worker_idx' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='480'>
        <var-decl name='value_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='filter_expression' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='filter_name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='filter_class' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='filter_error' type-id='type-id-108' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='filter_parameters' type-id='type-id-102' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='filter_parameter_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='864'>
        <var-decl name='last_value' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='872'>
        <var-decl name='ignores_own' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='880'>
        <var-decl name='never_blocks' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='888'>
        <var-decl name='defers_acks' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='896'>
        <var-decl name='watch' type-id='type-id-175' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='960'>
        <var-decl name='resume' type-id='type-id-176' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1024'>
        <var-decl name='is_recorder' type-id='type-id-88' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_rejected_status' size-in-bits='576' is-struct='yes' visibility='default' id='type-id-177'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='total' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='change' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='last_reason' type-id='type-id-68' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='last' type-id='type-id-95' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='by_reason' type-id='type-id-178' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_relay_event' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-179'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kind' type-id='type-id-50' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='pid' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='port' type-id='type-id-160' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='80'>
        <var-decl name='thread' type-id='type-id-160' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='text' type-id='type-id-16' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_request_id' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-180'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='writer' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='seq' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='reader' type-id='type-id-100' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_ros_constant' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-181'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='type' type-id='type-id-105' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='value' type-id='type-id-80' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_ros_context_options' size-in-bits='448' is-struct='yes' visibility='default' id='type-id-182'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='enclave' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='distro' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='config' type-id='type-id-183' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='domain' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='range' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='static_peers' type-id='type-id-16' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_ros_definition' size-in-bits='256' is-struct='yes' visibility='default' id='type-id-184'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='type' type-id='type-id-105' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='path' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='constants' type-id='type-id-185' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='constant_count' type-id='type-id-77' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_ros_loan' size-in-bits='1024' is-struct='yes' visibility='default' id='type-id-186'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='sample' type-id='type-id-187' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='960'>
        <var-decl name='fields_offset' type-id='type-id-77' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_ros_node_options' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-188'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='name_space' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='enclave' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='distro' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='config' type-id='type-id-183' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_ros_request_id' size-in-bits='384' is-struct='yes' visibility='default' id='type-id-189'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='client' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='seq' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='header' type-id='type-id-126' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='layout' type-id='type-id-68' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_ros_service_options' size-in-bits='256' is-struct='yes' visibility='default' id='type-id-190'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='request' type-id='type-id-105' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='response' type-id='type-id-105' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='depth' type-id='type-id-77' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_route' size-in-bits='1664' is-struct='yes' visibility='default' id='type-id-191'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='matched' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='data_reason' type-id='type-id-68' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='acks_reason' type-id='type-id-68' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='data' type-id='type-id-14' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='608'>
        <var-decl name='multicast' type-id='type-id-14' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1120'>
        <var-decl name='acks' type-id='type-id-14' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1632'>
        <var-decl name='shm_reason' type-id='type-id-68' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_sample' size-in-bits='960' is-struct='yes' visibility='default' id='type-id-187'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='payload' type-id='type-id-80' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='payload_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='reserved' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='info' type-id='type-id-192' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_sample_identity' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-1'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='guid' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='seq' type-id='type-id-93' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_sample_info' size-in-bits='832' is-struct='yes' visibility='default' id='type-id-192'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='writer' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='seq' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='source_time_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='reception_time_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='instance' type-id='type-id-95' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='instance_state' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='392'>
        <var-decl name='valid_data' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='400'>
        <var-decl name='read_before' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='408'>
        <var-decl name='view_new' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='416'>
        <var-decl name='disposed_generation_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='no_writers_generation_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='480'>
        <var-decl name='sample_rank' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='generation_rank' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='544'>
        <var-decl name='absolute_generation_rank' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='related_writer' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='related_seq' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='filter_generation' type-id='type-id-75' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_select' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-193'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='instance_states' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='8'>
        <var-decl name='sample_states' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='16'>
        <var-decl name='view_states' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='instance' type-id='type-id-95' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='next_instance' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='related_writer' type-id='type-id-194' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='related_seq' type-id='type-id-93' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_sequence' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-78'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='length' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='capacity' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='data' type-id='type-id-80' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_service_options' size-in-bits='2048' is-struct='yes' visibility='default' id='type-id-195'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='request' type-id='type-id-104' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='960'>
        <var-decl name='reply' type-id='type-id-104' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1856'>
        <var-decl name='request_data' type-id='type-id-174' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1920'>
        <var-decl name='reply_data' type-id='type-id-174' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1984'>
        <var-decl name='max_pending' type-id='type-id-77' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_setting' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-196'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='unit' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='default_value' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='range' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='help' type-id='type-id-16' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_shape' size-in-bits='1152' is-struct='yes' visibility='default' id='type-id-197'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='color' type-id='type-id-7' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1056'>
        <var-decl name='x' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1088'>
        <var-decl name='y' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1120'>
        <var-decl name='shapesize' type-id='type-id-133' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_shape_extended' size-in-bits='1280' is-struct='yes' visibility='default' id='type-id-198'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='color' type-id='type-id-7' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1056'>
        <var-decl name='x' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1088'>
        <var-decl name='y' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1120'>
        <var-decl name='shapesize' type-id='type-id-133' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='1152'>
        <var-decl name='additional_payload_size' type-id='type-id-78' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_start' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-199'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='position' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='time_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_stat' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-200'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='value' type-id='type-id-75' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_stats_row' size-in-bits='512' is-struct='yes' visibility='default' id='type-id-201'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kind' type-id='type-id-61' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='guid' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='topic' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='problem' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='matched' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='stats' type-id='type-id-202' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='stat_count' type-id='type-id-77' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_transmission' size-in-bits='256' is-struct='yes' visibility='default' id='type-id-203'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='writer' type-id='type-id-100' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='seq' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='time_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_type' size-in-bits='1024' is-struct='yes' visibility='default' id='type-id-204'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='kind' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='72'>
        <var-decl name='extensibility' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='80'>
        <var-decl name='bit_bound' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='size_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='align_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='bound' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='element' type-id='type-id-105' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='members' type-id='type-id-205' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='member_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='labels' type-id='type-id-206' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='label_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='480'>
        <var-decl name='default_label' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='plain_xcdr1' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='520'>
        <var-decl name='plain_xcdr2' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='ops_xcdr1' type-id='type-id-207' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='ops_xcdr2' type-id='type-id-207' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='704'>
        <var-decl name='type_information' type-id='type-id-103' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='768'>
        <var-decl name='type_mapping' type-id='type-id-103' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='832'>
        <var-decl name='type_information_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='864'>
        <var-decl name='type_mapping_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='896'>
        <var-decl name='dims' type-id='type-id-208' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='960'>
        <var-decl name='dim_count' type-id='type-id-77' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_type_consistency' size-in-bits='48' is-struct='yes' visibility='default' id='type-id-163'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kind' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='8'>
        <var-decl name='ignore_sequence_bounds' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='16'>
        <var-decl name='ignore_string_bounds' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='24'>
        <var-decl name='ignore_member_names' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='32'>
        <var-decl name='prevent_type_widening' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='40'>
        <var-decl name='force_type_validation' type-id='type-id-5' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_udp_options' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-209'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='size' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='port' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='96'>
        <var-decl name='worker_idx' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='group' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='source' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='queue_length' type-id='type-id-88' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_unseen_time' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-210'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='first_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='last_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='offset_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_value' size-in-bits='128' is-struct='yes' visibility='default' id='type-id-211'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='kind' type-id='type-id-125' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='' type-id='type-id-212' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_wait_state' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-213'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='queued_bytes' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='seq' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='largest_bytes' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='160'>
        <var-decl name='has_begun' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='168'>
        <var-decl name='has_seq' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='reserved' type-id='type-id-214' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_watch_list' size-in-bits='192' is-struct='yes' visibility='default' id='type-id-215'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='keys' type-id='type-id-102' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='key_count' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='member' type-id='type-id-16' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_write_options' size-in-bits='320' is-struct='yes' visibility='default' id='type-id-216'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='related' type-id='type-id-1' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='source_time_ns' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='has_source_time' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='264'>
        <var-decl name='kind' type-id='type-id-125' visibility='default'/>
      </data-member>
    </class-decl>
    <class-decl name='apus_writer_options' size-in-bits='704' is-struct='yes' visibility='default' id='type-id-217'>
      <data-member access='public' layout-offset-in-bits='0'>
        <var-decl name='size' type-id='type-id-88' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='64'>
        <var-decl name='topic' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='128'>
        <var-decl name='type' type-id='type-id-105' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='192'>
        <var-decl name='type_name' type-id='type-id-16' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='256'>
        <var-decl name='qos' type-id='type-id-101' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='320'>
        <var-decl name='data' type-id='type-id-174' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='384'>
        <var-decl name='publisher' type-id='type-id-106' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='448'>
        <var-decl name='worker_idx' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='480'>
        <var-decl name='loans' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='512'>
        <var-decl name='sole_reader' type-id='type-id-194' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='576'>
        <var-decl name='stores' type-id='type-id-77' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='608'>
        <var-decl name='waits_for_stores_only' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public' layout-offset-in-bits='640'>
        <var-decl name='stream' type-id='type-id-16' visibility='default'/>
      </data-member>
    </class-decl>
    <typedef-decl name='__int16_t' type-id='type-id-73' id='type-id-218'/>
    <typedef-decl name='__int32_t' type-id='type-id-68' id='type-id-219'/>
    <typedef-decl name='__int64_t' type-id='type-id-72' id='type-id-220'/>
    <typedef-decl name='__uint16_t' type-id='type-id-221' id='type-id-222'/>
    <typedef-decl name='__uint32_t' type-id='type-id-223' id='type-id-224'/>
    <typedef-decl name='__uint64_t' type-id='type-id-3' id='type-id-225'/>
    <typedef-decl name='__uint8_t' type-id='type-id-226' id='type-id-227'/>
    <typedef-decl name='apus_instance' type-id='type-id-75' id='type-id-95'/>
    <typedef-decl name='apus_log_fn' type-id='type-id-228' id='type-id-229'/>
    <typedef-decl name='apus_store_answer_fn' type-id='type-id-230' id='type-id-231'/>
    <typedef-decl name='int16_t' type-id='type-id-218' id='type-id-69'/>
    <typedef-decl name='int32_t' type-id='type-id-219' id='type-id-133'/>
    <typedef-decl name='int64_t' type-id='type-id-220' id='type-id-93'/>
    <typedef-decl name='ptrdiff_t' type-id='type-id-72' id='type-id-232'/>
    <typedef-decl name='size_t' type-id='type-id-3' id='type-id-88'/>
    <typedef-decl name='uint16_t' type-id='type-id-222' id='type-id-160'/>
    <typedef-decl name='uint32_t' type-id='type-id-224' id='type-id-77'/>
    <typedef-decl name='uint64_t' type-id='type-id-225' id='type-id-75'/>
    <typedef-decl name='uint8_t' type-id='type-id-227' id='type-id-125'/>
    <array-type-def dimensions='1' type-id='type-id-75' size-in-bits='1280' id='type-id-159'>
      <subrange length='20' type-id='type-id-3' id='type-id-233'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-75' size-in-bits='1600' id='type-id-130'>
      <subrange length='25' type-id='type-id-3' id='type-id-234'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-75' size-in-bits='128' id='type-id-214'>
      <subrange length='2' type-id='type-id-3' id='type-id-235'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-75' size-in-bits='320' id='type-id-178'>
      <subrange length='5' type-id='type-id-3' id='type-id-236'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-125' size-in-bits='128' id='type-id-126'>
      <subrange length='16' type-id='type-id-3' id='type-id-237'/>
    </array-type-def>
    <array-type-def dimensions='1' type-id='type-id-125' size-in-bits='20480' id='type-id-170'>
      <subrange length='2560' type-id='type-id-3' id='type-id-238'/>
    </array-type-def>
    <union-decl name='__anonymous_union__' size-in-bits='64' is-anonymous='yes' visibility='default' id='type-id-212'>
      <data-member access='public'>
        <var-decl name='i' type-id='type-id-93' visibility='default'/>
      </data-member>
      <data-member access='public'>
        <var-decl name='u' type-id='type-id-75' visibility='default'/>
      </data-member>
      <data-member access='public'>
        <var-decl name='f' type-id='type-id-18' visibility='default'/>
      </data-member>
      <data-member access='public'>
        <var-decl name='b' type-id='type-id-5' visibility='default'/>
      </data-member>
      <data-member access='public'>
        <var-decl name='text' type-id='type-id-16' visibility='default'/>
      </data-member>
    </union-decl>
    <type-decl name='unnamed-enum-underlying-type-32' is-anonymous='yes' size-in-bits='32' alignment-in-bits='32' id='type-id-20'/>
    <type-decl name='unsigned char' size-in-bits='8' id='type-id-226'/>
    <type-decl name='unsigned int' size-in-bits='32' id='type-id-223'/>
    <type-decl name='unsigned long int' size-in-bits='64' id='type-id-3'/>
    <type-decl name='unsigned short int' size-in-bits='16' id='type-id-221'/>
    <pointer-type-def type-id='type-id-74' size-in-bits='64' id='type-id-239'/>
    <pointer-type-def type-id='type-id-86' size-in-bits='64' id='type-id-240'/>
    <pointer-type-def type-id='type-id-241' size-in-bits='64' id='type-id-242'/>
    <pointer-type-def type-id='type-id-242' size-in-bits='64' id='type-id-243'/>
    <pointer-type-def type-id='type-id-244' size-in-bits='64' id='type-id-183'/>
    <pointer-type-def type-id='type-id-91' size-in-bits='64' id='type-id-245'/>
    <pointer-type-def type-id='type-id-94' size-in-bits='64' id='type-id-246'/>
    <pointer-type-def type-id='type-id-110' size-in-bits='64' id='type-id-247'/>
    <pointer-type-def type-id='type-id-248' size-in-bits='64' id='type-id-249'/>
    <pointer-type-def type-id='type-id-249' size-in-bits='64' id='type-id-250'/>
    <pointer-type-def type-id='type-id-117' size-in-bits='64' id='type-id-108'/>
    <pointer-type-def type-id='type-id-251' size-in-bits='64' id='type-id-252'/>
    <pointer-type-def type-id='type-id-252' size-in-bits='64' id='type-id-253'/>
    <pointer-type-def type-id='type-id-100' size-in-bits='64' id='type-id-254'/>
    <pointer-type-def type-id='type-id-127' size-in-bits='64' id='type-id-255'/>
    <pointer-type-def type-id='type-id-129' size-in-bits='64' id='type-id-256'/>
    <pointer-type-def type-id='type-id-131' size-in-bits='64' id='type-id-257'/>
    <pointer-type-def type-id='type-id-258' size-in-bits='64' id='type-id-259'/>
    <pointer-type-def type-id='type-id-259' size-in-bits='64' id='type-id-260'/>
    <pointer-type-def type-id='type-id-147' size-in-bits='64' id='type-id-261'/>
    <pointer-type-def type-id='type-id-148' size-in-bits='64' id='type-id-262'/>
    <pointer-type-def type-id='type-id-229' size-in-bits='64' id='type-id-263'/>
    <pointer-type-def type-id='type-id-149' size-in-bits='64' id='type-id-264'/>
    <pointer-type-def type-id='type-id-150' size-in-bits='64' id='type-id-265'/>
    <pointer-type-def type-id='type-id-266' size-in-bits='64' id='type-id-267'/>
    <pointer-type-def type-id='type-id-267' size-in-bits='64' id='type-id-268'/>
    <pointer-type-def type-id='type-id-158' size-in-bits='64' id='type-id-269'/>
    <pointer-type-def type-id='type-id-82' size-in-bits='64' id='type-id-270'/>
    <pointer-type-def type-id='type-id-271' size-in-bits='64' id='type-id-272'/>
    <pointer-type-def type-id='type-id-272' size-in-bits='64' id='type-id-273'/>
    <pointer-type-def type-id='type-id-274' size-in-bits='64' id='type-id-275'/>
    <pointer-type-def type-id='type-id-275' size-in-bits='64' id='type-id-276'/>
    <pointer-type-def type-id='type-id-277' size-in-bits='64' id='type-id-106'/>
    <pointer-type-def type-id='type-id-106' size-in-bits='64' id='type-id-278'/>
    <pointer-type-def type-id='type-id-162' size-in-bits='64' id='type-id-279'/>
    <pointer-type-def type-id='type-id-164' size-in-bits='64' id='type-id-280'/>
    <pointer-type-def type-id='type-id-165' size-in-bits='64' id='type-id-281'/>
    <pointer-type-def type-id='type-id-169' size-in-bits='64' id='type-id-282'/>
    <pointer-type-def type-id='type-id-171' size-in-bits='64' id='type-id-283'/>
    <pointer-type-def type-id='type-id-284' size-in-bits='64' id='type-id-285'/>
    <pointer-type-def type-id='type-id-285' size-in-bits='64' id='type-id-286'/>
    <pointer-type-def type-id='type-id-287' size-in-bits='64' id='type-id-288'/>
    <pointer-type-def type-id='type-id-288' size-in-bits='64' id='type-id-289'/>
    <pointer-type-def type-id='type-id-177' size-in-bits='64' id='type-id-290'/>
    <pointer-type-def type-id='type-id-291' size-in-bits='64' id='type-id-292'/>
    <pointer-type-def type-id='type-id-292' size-in-bits='64' id='type-id-293'/>
    <pointer-type-def type-id='type-id-294' size-in-bits='64' id='type-id-295'/>
    <pointer-type-def type-id='type-id-295' size-in-bits='64' id='type-id-296'/>
    <pointer-type-def type-id='type-id-180' size-in-bits='64' id='type-id-297'/>
    <pointer-type-def type-id='type-id-298' size-in-bits='64' id='type-id-299'/>
    <pointer-type-def type-id='type-id-299' size-in-bits='64' id='type-id-300'/>
    <pointer-type-def type-id='type-id-301' size-in-bits='64' id='type-id-302'/>
    <pointer-type-def type-id='type-id-302' size-in-bits='64' id='type-id-303'/>
    <pointer-type-def type-id='type-id-304' size-in-bits='64' id='type-id-305'/>
    <pointer-type-def type-id='type-id-305' size-in-bits='64' id='type-id-306'/>
    <pointer-type-def type-id='type-id-186' size-in-bits='64' id='type-id-307'/>
    <pointer-type-def type-id='type-id-308' size-in-bits='64' id='type-id-309'/>
    <pointer-type-def type-id='type-id-309' size-in-bits='64' id='type-id-310'/>
    <pointer-type-def type-id='type-id-189' size-in-bits='64' id='type-id-311'/>
    <pointer-type-def type-id='type-id-312' size-in-bits='64' id='type-id-313'/>
    <pointer-type-def type-id='type-id-313' size-in-bits='64' id='type-id-314'/>
    <pointer-type-def type-id='type-id-315' size-in-bits='64' id='type-id-316'/>
    <pointer-type-def type-id='type-id-316' size-in-bits='64' id='type-id-317'/>
    <pointer-type-def type-id='type-id-191' size-in-bits='64' id='type-id-318'/>
    <pointer-type-def type-id='type-id-187' size-in-bits='64' id='type-id-319'/>
    <pointer-type-def type-id='type-id-1' size-in-bits='64' id='type-id-320'/>
    <pointer-type-def type-id='type-id-192' size-in-bits='64' id='type-id-321'/>
    <pointer-type-def type-id='type-id-78' size-in-bits='64' id='type-id-322'/>
    <qualified-type-def type-id='type-id-322' const='yes' id='type-id-323'/>
    <pointer-type-def type-id='type-id-323' size-in-bits='64' id='type-id-324'/>
    <pointer-type-def type-id='type-id-325' size-in-bits='64' id='type-id-326'/>
    <pointer-type-def type-id='type-id-326' size-in-bits='64' id='type-id-327'/>
    <pointer-type-def type-id='type-id-231' size-in-bits='64' id='type-id-328'/>
    <pointer-type-def type-id='type-id-329' size-in-bits='64' id='type-id-107'/>
    <pointer-type-def type-id='type-id-107' size-in-bits='64' id='type-id-330'/>
    <pointer-type-def type-id='type-id-331' size-in-bits='64' id='type-id-332'/>
    <pointer-type-def type-id='type-id-332' size-in-bits='64' id='type-id-333'/>
    <pointer-type-def type-id='type-id-213' size-in-bits='64' id='type-id-334'/>
    <pointer-type-def type-id='type-id-335' size-in-bits='64' id='type-id-336'/>
    <pointer-type-def type-id='type-id-336' size-in-bits='64' id='type-id-337'/>
    <pointer-type-def type-id='type-id-338' size-in-bits='64' id='type-id-339'/>
    <pointer-type-def type-id='type-id-339' size-in-bits='64' id='type-id-340'/>
    <pointer-type-def type-id='type-id-341' size-in-bits='64' id='type-id-342'/>
    <pointer-type-def type-id='type-id-343' size-in-bits='64' id='type-id-344'/>
    <pointer-type-def type-id='type-id-345' size-in-bits='64' id='type-id-346'/>
    <pointer-type-def type-id='type-id-347' size-in-bits='64' id='type-id-348'/>
    <pointer-type-def type-id='type-id-349' size-in-bits='64' id='type-id-350'/>
    <pointer-type-def type-id='type-id-351' size-in-bits='64' id='type-id-157'/>
    <pointer-type-def type-id='type-id-352' size-in-bits='64' id='type-id-168'/>
    <pointer-type-def type-id='type-id-6' size-in-bits='64' id='type-id-353'/>
    <qualified-type-def type-id='type-id-244' const='yes' id='type-id-354'/>
    <pointer-type-def type-id='type-id-354' size-in-bits='64' id='type-id-355'/>
    <qualified-type-def type-id='type-id-94' const='yes' id='type-id-356'/>
    <pointer-type-def type-id='type-id-356' size-in-bits='64' id='type-id-357'/>
    <qualified-type-def type-id='type-id-96' const='yes' id='type-id-358'/>
    <pointer-type-def type-id='type-id-358' size-in-bits='64' id='type-id-359'/>
    <qualified-type-def type-id='type-id-98' const='yes' id='type-id-360'/>
    <pointer-type-def type-id='type-id-360' size-in-bits='64' id='type-id-174'/>
    <qualified-type-def type-id='type-id-99' const='yes' id='type-id-361'/>
    <pointer-type-def type-id='type-id-361' size-in-bits='64' id='type-id-123'/>
    <qualified-type-def type-id='type-id-104' const='yes' id='type-id-362'/>
    <pointer-type-def type-id='type-id-362' size-in-bits='64' id='type-id-363'/>
    <qualified-type-def type-id='type-id-109' const='yes' id='type-id-364'/>
    <pointer-type-def type-id='type-id-364' size-in-bits='64' id='type-id-365'/>
    <pointer-type-def type-id='type-id-365' size-in-bits='64' id='type-id-366'/>
    <qualified-type-def type-id='type-id-248' const='yes' id='type-id-367'/>
    <pointer-type-def type-id='type-id-367' size-in-bits='64' id='type-id-368'/>
    <qualified-type-def type-id='type-id-111' const='yes' id='type-id-369'/>
    <pointer-type-def type-id='type-id-369' size-in-bits='64' id='type-id-370'/>
    <qualified-type-def type-id='type-id-118' const='yes' id='type-id-371'/>
    <pointer-type-def type-id='type-id-371' size-in-bits='64' id='type-id-372'/>
    <qualified-type-def type-id='type-id-119' const='yes' id='type-id-373'/>
    <pointer-type-def type-id='type-id-373' size-in-bits='64' id='type-id-374'/>
    <qualified-type-def type-id='type-id-120' const='yes' id='type-id-375'/>
    <pointer-type-def type-id='type-id-375' size-in-bits='64' id='type-id-376'/>
    <qualified-type-def type-id='type-id-121' const='yes' id='type-id-377'/>
    <pointer-type-def type-id='type-id-377' size-in-bits='64' id='type-id-378'/>
    <qualified-type-def type-id='type-id-124' const='yes' id='type-id-379'/>
    <pointer-type-def type-id='type-id-379' size-in-bits='64' id='type-id-380'/>
    <qualified-type-def type-id='type-id-100' const='yes' id='type-id-381'/>
    <pointer-type-def type-id='type-id-381' size-in-bits='64' id='type-id-194'/>
    <qualified-type-def type-id='type-id-128' const='yes' id='type-id-382'/>
    <pointer-type-def type-id='type-id-382' size-in-bits='64' id='type-id-383'/>
    <qualified-type-def type-id='type-id-129' const='yes' id='type-id-384'/>
    <pointer-type-def type-id='type-id-384' size-in-bits='64' id='type-id-385'/>
    <qualified-type-def type-id='type-id-131' const='yes' id='type-id-386'/>
    <pointer-type-def type-id='type-id-386' size-in-bits='64' id='type-id-387'/>
    <qualified-type-def type-id='type-id-258' const='yes' id='type-id-388'/>
    <pointer-type-def type-id='type-id-388' size-in-bits='64' id='type-id-389'/>
    <qualified-type-def type-id='type-id-132' const='yes' id='type-id-390'/>
    <pointer-type-def type-id='type-id-390' size-in-bits='64' id='type-id-206'/>
    <qualified-type-def type-id='type-id-134' const='yes' id='type-id-391'/>
    <pointer-type-def type-id='type-id-391' size-in-bits='64' id='type-id-392'/>
    <qualified-type-def type-id='type-id-147' const='yes' id='type-id-393'/>
    <pointer-type-def type-id='type-id-393' size-in-bits='64' id='type-id-394'/>
    <qualified-type-def type-id='type-id-148' const='yes' id='type-id-395'/>
    <pointer-type-def type-id='type-id-395' size-in-bits='64' id='type-id-396'/>
    <qualified-type-def type-id='type-id-149' const='yes' id='type-id-397'/>
    <pointer-type-def type-id='type-id-397' size-in-bits='64' id='type-id-398'/>
    <qualified-type-def type-id='type-id-150' const='yes' id='type-id-399'/>
    <pointer-type-def type-id='type-id-399' size-in-bits='64' id='type-id-400'/>
    <qualified-type-def type-id='type-id-151' const='yes' id='type-id-401'/>
    <pointer-type-def type-id='type-id-401' size-in-bits='64' id='type-id-205'/>
    <qualified-type-def type-id='type-id-153' const='yes' id='type-id-402'/>
    <pointer-type-def type-id='type-id-402' size-in-bits='64' id='type-id-403'/>
    <qualified-type-def type-id='type-id-154' const='yes' id='type-id-404'/>
    <pointer-type-def type-id='type-id-404' size-in-bits='64' id='type-id-405'/>
    <qualified-type-def type-id='type-id-266' const='yes' id='type-id-406'/>
    <pointer-type-def type-id='type-id-406' size-in-bits='64' id='type-id-407'/>
    <qualified-type-def type-id='type-id-158' const='yes' id='type-id-408'/>
    <pointer-type-def type-id='type-id-408' size-in-bits='64' id='type-id-409'/>
    <qualified-type-def type-id='type-id-82' const='yes' id='type-id-410'/>
    <pointer-type-def type-id='type-id-410' size-in-bits='64' id='type-id-207'/>
    <qualified-type-def type-id='type-id-271' const='yes' id='type-id-411'/>
    <pointer-type-def type-id='type-id-411' size-in-bits='64' id='type-id-412'/>
    <qualified-type-def type-id='type-id-161' const='yes' id='type-id-413'/>
    <pointer-type-def type-id='type-id-413' size-in-bits='64' id='type-id-122'/>
    <qualified-type-def type-id='type-id-274' const='yes' id='type-id-414'/>
    <pointer-type-def type-id='type-id-414' size-in-bits='64' id='type-id-415'/>
    <qualified-type-def type-id='type-id-416' const='yes' id='type-id-417'/>
    <pointer-type-def type-id='type-id-417' size-in-bits='64' id='type-id-418'/>
    <qualified-type-def type-id='type-id-162' const='yes' id='type-id-419'/>
    <pointer-type-def type-id='type-id-419' size-in-bits='64' id='type-id-101'/>
    <qualified-type-def type-id='type-id-166' const='yes' id='type-id-420'/>
    <pointer-type-def type-id='type-id-420' size-in-bits='64' id='type-id-421'/>
    <qualified-type-def type-id='type-id-172' const='yes' id='type-id-422'/>
    <pointer-type-def type-id='type-id-422' size-in-bits='64' id='type-id-423'/>
    <qualified-type-def type-id='type-id-287' const='yes' id='type-id-424'/>
    <pointer-type-def type-id='type-id-424' size-in-bits='64' id='type-id-425'/>
    <qualified-type-def type-id='type-id-173' const='yes' id='type-id-426'/>
    <pointer-type-def type-id='type-id-426' size-in-bits='64' id='type-id-427'/>
    <qualified-type-def type-id='type-id-177' const='yes' id='type-id-428'/>
    <pointer-type-def type-id='type-id-428' size-in-bits='64' id='type-id-429'/>
    <qualified-type-def type-id='type-id-179' const='yes' id='type-id-430'/>
    <pointer-type-def type-id='type-id-430' size-in-bits='64' id='type-id-431'/>
    <qualified-type-def type-id='type-id-294' const='yes' id='type-id-432'/>
    <pointer-type-def type-id='type-id-432' size-in-bits='64' id='type-id-433'/>
    <qualified-type-def type-id='type-id-180' const='yes' id='type-id-434'/>
    <pointer-type-def type-id='type-id-434' size-in-bits='64' id='type-id-435'/>
    <qualified-type-def type-id='type-id-298' const='yes' id='type-id-436'/>
    <pointer-type-def type-id='type-id-436' size-in-bits='64' id='type-id-437'/>
    <qualified-type-def type-id='type-id-301' const='yes' id='type-id-438'/>
    <pointer-type-def type-id='type-id-438' size-in-bits='64' id='type-id-439'/>
    <qualified-type-def type-id='type-id-181' const='yes' id='type-id-440'/>
    <pointer-type-def type-id='type-id-440' size-in-bits='64' id='type-id-185'/>
    <qualified-type-def type-id='type-id-304' const='yes' id='type-id-441'/>
    <pointer-type-def type-id='type-id-441' size-in-bits='64' id='type-id-442'/>
    <qualified-type-def type-id='type-id-182' const='yes' id='type-id-443'/>
    <pointer-type-def type-id='type-id-443' size-in-bits='64' id='type-id-444'/>
    <qualified-type-def type-id='type-id-184' const='yes' id='type-id-445'/>
    <pointer-type-def type-id='type-id-445' size-in-bits='64' id='type-id-446'/>
    <qualified-type-def type-id='type-id-308' const='yes' id='type-id-447'/>
    <pointer-type-def type-id='type-id-447' size-in-bits='64' id='type-id-448'/>
    <qualified-type-def type-id='type-id-188' const='yes' id='type-id-449'/>
    <pointer-type-def type-id='type-id-449' size-in-bits='64' id='type-id-450'/>
    <qualified-type-def type-id='type-id-189' const='yes' id='type-id-451'/>
    <pointer-type-def type-id='type-id-451' size-in-bits='64' id='type-id-452'/>
    <qualified-type-def type-id='type-id-312' const='yes' id='type-id-453'/>
    <pointer-type-def type-id='type-id-453' size-in-bits='64' id='type-id-454'/>
    <qualified-type-def type-id='type-id-190' const='yes' id='type-id-455'/>
    <pointer-type-def type-id='type-id-455' size-in-bits='64' id='type-id-456'/>
    <qualified-type-def type-id='type-id-315' const='yes' id='type-id-457'/>
    <pointer-type-def type-id='type-id-457' size-in-bits='64' id='type-id-458'/>
    <qualified-type-def type-id='type-id-187' const='yes' id='type-id-459'/>
    <pointer-type-def type-id='type-id-459' size-in-bits='64' id='type-id-460'/>
    <qualified-type-def type-id='type-id-192' const='yes' id='type-id-461'/>
    <pointer-type-def type-id='type-id-461' size-in-bits='64' id='type-id-462'/>
    <qualified-type-def type-id='type-id-193' const='yes' id='type-id-463'/>
    <pointer-type-def type-id='type-id-463' size-in-bits='64' id='type-id-464'/>
    <qualified-type-def type-id='type-id-195' const='yes' id='type-id-465'/>
    <pointer-type-def type-id='type-id-465' size-in-bits='64' id='type-id-466'/>
    <qualified-type-def type-id='type-id-196' const='yes' id='type-id-467'/>
    <pointer-type-def type-id='type-id-467' size-in-bits='64' id='type-id-468'/>
    <qualified-type-def type-id='type-id-199' const='yes' id='type-id-469'/>
    <pointer-type-def type-id='type-id-469' size-in-bits='64' id='type-id-176'/>
    <qualified-type-def type-id='type-id-200' const='yes' id='type-id-470'/>
    <pointer-type-def type-id='type-id-470' size-in-bits='64' id='type-id-202'/>
    <qualified-type-def type-id='type-id-325' const='yes' id='type-id-471'/>
    <pointer-type-def type-id='type-id-471' size-in-bits='64' id='type-id-472'/>
    <qualified-type-def type-id='type-id-201' const='yes' id='type-id-473'/>
    <pointer-type-def type-id='type-id-473' size-in-bits='64' id='type-id-474'/>
    <qualified-type-def type-id='type-id-203' const='yes' id='type-id-475'/>
    <pointer-type-def type-id='type-id-475' size-in-bits='64' id='type-id-476'/>
    <qualified-type-def type-id='type-id-204' const='yes' id='type-id-477'/>
    <pointer-type-def type-id='type-id-477' size-in-bits='64' id='type-id-105'/>
    <pointer-type-def type-id='type-id-105' size-in-bits='64' id='type-id-478'/>
    <qualified-type-def type-id='type-id-331' const='yes' id='type-id-479'/>
    <pointer-type-def type-id='type-id-479' size-in-bits='64' id='type-id-480'/>
    <qualified-type-def type-id='type-id-209' const='yes' id='type-id-481'/>
    <pointer-type-def type-id='type-id-481' size-in-bits='64' id='type-id-482'/>
    <qualified-type-def type-id='type-id-211' const='yes' id='type-id-483'/>
    <pointer-type-def type-id='type-id-483' size-in-bits='64' id='type-id-484'/>
    <qualified-type-def type-id='type-id-215' const='yes' id='type-id-485'/>
    <pointer-type-def type-id='type-id-485' size-in-bits='64' id='type-id-175'/>
    <qualified-type-def type-id='type-id-216' const='yes' id='type-id-486'/>
    <pointer-type-def type-id='type-id-486' size-in-bits='64' id='type-id-487'/>
    <qualified-type-def type-id='type-id-338' const='yes' id='type-id-488'/>
    <pointer-type-def type-id='type-id-488' size-in-bits='64' id='type-id-489'/>
    <qualified-type-def type-id='type-id-217' const='yes' id='type-id-490'/>
    <pointer-type-def type-id='type-id-490' size-in-bits='64' id='type-id-491'/>
    <qualified-type-def type-id='type-id-6' const='yes' id='type-id-492'/>
    <pointer-type-def type-id='type-id-492' size-in-bits='64' id='type-id-16'/>
    <qualified-type-def type-id='type-id-16' const='yes' id='type-id-493'/>
    <pointer-type-def type-id='type-id-493' size-in-bits='64' id='type-id-102'/>
    <pointer-type-def type-id='type-id-16' size-in-bits='64' id='type-id-494'/>
    <qualified-type-def type-id='type-id-93' const='yes' id='type-id-495'/>
    <pointer-type-def type-id='type-id-495' size-in-bits='64' id='type-id-152'/>
    <qualified-type-def type-id='type-id-496' const='yes' id='type-id-497'/>
    <pointer-type-def type-id='type-id-497' size-in-bits='64' id='type-id-92'/>
    <qualified-type-def type-id='type-id-77' const='yes' id='type-id-498'/>
    <pointer-type-def type-id='type-id-498' size-in-bits='64' id='type-id-208'/>
    <qualified-type-def type-id='type-id-125' const='yes' id='type-id-499'/>
    <pointer-type-def type-id='type-id-499' size-in-bits='64' id='type-id-103'/>
    <pointer-type-def type-id='type-id-500' size-in-bits='64' id='type-id-85'/>
    <pointer-type-def type-id='type-id-501' size-in-bits='64' id='type-id-84'/>
    <pointer-type-def type-id='type-id-502' size-in-bits='64' id='type-id-114'/>
    <pointer-type-def type-id='type-id-503' size-in-bits='64' id='type-id-83'/>
    <pointer-type-def type-id='type-id-504' size-in-bits='64' id='type-id-115'/>
    <pointer-type-def type-id='type-id-68' size-in-bits='64' id='type-id-505'/>
    <pointer-type-def type-id='type-id-93' size-in-bits='64' id='type-id-506'/>
    <pointer-type-def type-id='type-id-507' size-in-bits='64' id='type-id-508'/>
    <pointer-type-def type-id='type-id-77' size-in-bits='64' id='type-id-509'/>
    <pointer-type-def type-id='type-id-75' size-in-bits='64' id='type-id-510'/>
    <pointer-type-def type-id='type-id-125' size-in-bits='64' id='type-id-87'/>
    <pointer-type-def type-id='type-id-511' size-in-bits='64' id='type-id-142'/>
    <pointer-type-def type-id='type-id-512' size-in-bits='64' id='type-id-139'/>
    <pointer-type-def type-id='type-id-513' size-in-bits='64' id='type-id-141'/>
    <pointer-type-def type-id='type-id-514' size-in-bits='64' id='type-id-143'/>
    <pointer-type-def type-id='type-id-515' size-in-bits='64' id='type-id-140'/>
    <pointer-type-def type-id='type-id-516' size-in-bits='64' id='type-id-144'/>
    <pointer-type-def type-id='type-id-517' size-in-bits='64' id='type-id-145'/>
    <pointer-type-def type-id='type-id-518' size-in-bits='64' id='type-id-146'/>
    <pointer-type-def type-id='type-id-519' size-in-bits='64' id='type-id-138'/>
    <pointer-type-def type-id='type-id-520' size-in-bits='64' id='type-id-135'/>
    <pointer-type-def type-id='type-id-521' size-in-bits='64' id='type-id-137'/>
    <pointer-type-def type-id='type-id-522' size-in-bits='64' id='type-id-136'/>
    <pointer-type-def type-id='type-id-523' size-in-bits='64' id='type-id-156'/>
    <pointer-type-def type-id='type-id-524' size-in-bits='64' id='type-id-97'/>
    <pointer-type-def type-id='type-id-525' size-in-bits='64' id='type-id-526'/>
    <pointer-type-def type-id='type-id-527' size-in-bits='64' id='type-id-528'/>
    <pointer-type-def type-id='type-id-529' size-in-bits='64' id='type-id-155'/>
    <pointer-type-def type-id='type-id-530' size-in-bits='64' id='type-id-531'/>
    <pointer-type-def type-id='type-id-532' size-in-bits='64' id='type-id-533'/>
    <pointer-type-def type-id='type-id-534' size-in-bits='64' id='type-id-535'/>
    <pointer-type-def type-id='type-id-536' size-in-bits='64' id='type-id-537'/>
    <pointer-type-def type-id='type-id-538' size-in-bits='64' id='type-id-539'/>
    <pointer-type-def type-id='type-id-540' size-in-bits='64' id='type-id-113'/>
    <pointer-type-def type-id='type-id-541' size-in-bits='64' id='type-id-167'/>
    <pointer-type-def type-id='type-id-542' size-in-bits='64' id='type-id-116'/>
    <pointer-type-def type-id='type-id-543' size-in-bits='64' id='type-id-80'/>
    <pointer-type-def type-id='type-id-544' size-in-bits='64' id='type-id-112'/>
    <pointer-type-def type-id='type-id-80' size-in-bits='64' id='type-id-545'/>
    <class-decl name='apus_condition' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-241'/>
    <class-decl name='apus_config' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-244'/>
    <class-decl name='apus_filter' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-248'/>
    <class-decl name='apus_graph_watch' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-251'/>
    <class-decl name='apus_key_hasher' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-258'/>
    <class-decl name='apus_notifier' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-266'/>
    <class-decl name='apus_participant' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-271'/>
    <class-decl name='apus_predicate' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-274'/>
    <class-decl name='apus_profiles' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-416'/>
    <class-decl name='apus_publisher' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-277'/>
    <class-decl name='apus_raw_reader' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-284'/>
    <class-decl name='apus_reader' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-287'/>
    <class-decl name='apus_relay' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-291'/>
    <class-decl name='apus_replier' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-294'/>
    <class-decl name='apus_requester' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-298'/>
    <class-decl name='apus_ros_client' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-301'/>
    <class-decl name='apus_ros_context' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-304'/>
    <class-decl name='apus_ros_node' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-308'/>
    <class-decl name='apus_ros_service' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-312'/>
    <class-decl name='apus_ros_types' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-315'/>
    <class-decl name='apus_stats' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-325'/>
    <class-decl name='apus_subscriber' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-329'/>
    <class-decl name='apus_udp' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-331'/>
    <class-decl name='apus_waitset' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-335'/>
    <class-decl name='apus_writer' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-338'/>
    <class-decl name='sockaddr' is-struct='yes' visibility='default' is-declaration-only='yes' id='type-id-496'/>
    <type-decl name='void' id='type-id-543'/>
    <var-decl name='apus_type_bool' type-id='type-id-477' mangled-name='apus_type_bool' visibility='default' elf-symbol-id='apus_type_bool@@APUS_0'/>
    <var-decl name='apus_type_char' type-id='type-id-477' mangled-name='apus_type_char' visibility='default' elf-symbol-id='apus_type_char@@APUS_0'/>
    <var-decl name='apus_type_octet' type-id='type-id-477' mangled-name='apus_type_octet' visibility='default' elf-symbol-id='apus_type_octet@@APUS_0'/>
    <var-decl name='apus_type_int16' type-id='type-id-477' mangled-name='apus_type_int16' visibility='default' elf-symbol-id='apus_type_int16@@APUS_0'/>
    <var-decl name='apus_type_int32' type-id='type-id-477' mangled-name='apus_type_int32' visibility='default' elf-symbol-id='apus_type_int32@@APUS_0'/>
    <var-decl name='apus_type_int8' type-id='type-id-477' mangled-name='apus_type_int8' visibility='default' elf-symbol-id='apus_type_int8@@APUS_0'/>
    <var-decl name='apus_type_uint16' type-id='type-id-477' mangled-name='apus_type_uint16' visibility='default' elf-symbol-id='apus_type_uint16@@APUS_0'/>
    <var-decl name='apus_type_uint8' type-id='type-id-477' mangled-name='apus_type_uint8' visibility='default' elf-symbol-id='apus_type_uint8@@APUS_0'/>
    <var-decl name='apus_type_float32' type-id='type-id-477' mangled-name='apus_type_float32' visibility='default' elf-symbol-id='apus_type_float32@@APUS_0'/>
    <var-decl name='apus_type_float64' type-id='type-id-477' mangled-name='apus_type_float64' visibility='default' elf-symbol-id='apus_type_float64@@APUS_0'/>
    <var-decl name='apus_type_int64' type-id='type-id-477' mangled-name='apus_type_int64' visibility='default' elf-symbol-id='apus_type_int64@@APUS_0'/>
    <var-decl name='apus_type_uint32' type-id='type-id-477' mangled-name='apus_type_uint32' visibility='default' elf-symbol-id='apus_type_uint32@@APUS_0'/>
    <var-decl name='apus_type_uint64' type-id='type-id-477' mangled-name='apus_type_uint64' visibility='default' elf-symbol-id='apus_type_uint64@@APUS_0'/>
    <var-decl name='apus_type_string' type-id='type-id-477' mangled-name='apus_type_string' visibility='default' elf-symbol-id='apus_type_string@@APUS_0'/>
    <var-decl name='apus_type_wchar' type-id='type-id-477' mangled-name='apus_type_wchar' visibility='default' elf-symbol-id='apus_type_wchar@@APUS_0.6'/>
    <var-decl name='apus_blob_type' type-id='type-id-477' mangled-name='apus_blob_type' visibility='default' elf-symbol-id='apus_blob_type@@APUS_0'/>
    <var-decl name='apus_shape_extended_type' type-id='type-id-477' mangled-name='apus_shape_extended_type' visibility='default' elf-symbol-id='apus_shape_extended_type@@APUS_0'/>
    <var-decl name='apus_shape_type' type-id='type-id-477' mangled-name='apus_shape_type' visibility='default' elf-symbol-id='apus_shape_type@@APUS_0'/>
    <function-decl name='apus_codec_get_strings' mangled-name='apus_codec_get_strings' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_codec_get_strings@@APUS_0.5'>
      <parameter type-id='type-id-103'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-87'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-240'/>
      <return type-id='type-id-232'/>
    </function-decl>
    <function-decl name='apus_codec_put_strings' mangled-name='apus_codec_put_strings' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_codec_put_strings@@APUS_0.5'>
      <parameter type-id='type-id-87'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-103'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-232'/>
    </function-decl>
    <function-decl name='apus_codec_shared_header' mangled-name='apus_codec_shared_header' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_codec_shared_header@@APUS_0.5'>
      <parameter type-id='type-id-103'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-68'/>
      <return type-id='type-id-90'/>
    </function-decl>
    <function-decl name='apus_condition_destroy' mangled-name='apus_condition_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_condition_destroy@@APUS_0'>
      <parameter type-id='type-id-242'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_condition_triggered' mangled-name='apus_condition_triggered' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_condition_triggered@@APUS_0'>
      <parameter type-id='type-id-242'/>
      <return type-id='type-id-5'/>
    </function-decl>
    <function-decl name='apus_config_create' mangled-name='apus_config_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_create@@APUS_0'>
      <return type-id='type-id-183'/>
    </function-decl>
    <function-decl name='apus_config_describe' mangled-name='apus_config_describe' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_describe@@APUS_0'>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-468'/>
    </function-decl>
    <function-decl name='apus_config_destroy' mangled-name='apus_config_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_destroy@@APUS_0'>
      <parameter type-id='type-id-183'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_config_get' mangled-name='apus_config_get' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_get@@APUS_0'>
      <parameter type-id='type-id-355'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_config_is_undeclared' mangled-name='apus_config_is_undeclared' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_is_undeclared@@APUS_0.2'>
      <parameter type-id='type-id-355'/>
      <parameter type-id='type-id-16'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_config_load' mangled-name='apus_config_load' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_load@@APUS_0'>
      <parameter type-id='type-id-183'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_config_load_environment' mangled-name='apus_config_load_environment' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_load_environment@@APUS_0.2'>
      <parameter type-id='type-id-183'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_config_load_section' mangled-name='apus_config_load_section' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_load_section@@APUS_0'>
      <parameter type-id='type-id-183'/>
      <parameter type-id='type-id-25'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_config_load_variables' mangled-name='apus_config_load_variables' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_load_variables@@APUS_0.2'>
      <parameter type-id='type-id-183'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_config_origin' mangled-name='apus_config_origin' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_origin@@APUS_0.2'>
      <parameter type-id='type-id-355'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_config_profiles' mangled-name='apus_config_profiles' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_profiles@@APUS_0.5'>
      <parameter type-id='type-id-355'/>
      <return type-id='type-id-418'/>
    </function-decl>
    <function-decl name='apus_config_set' mangled-name='apus_config_set' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_set@@APUS_0'>
      <parameter type-id='type-id-183'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_config_set_user_data' mangled-name='apus_config_set_user_data' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_config_set_user_data@@APUS_0.2'>
      <parameter type-id='type-id-183'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_discard_loan' mangled-name='apus_discard_loan' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_discard_loan@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_dispose' mangled-name='apus_dispose' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_dispose@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_endpoint_info_added_keys' mangled-name='apus_endpoint_info_added_keys' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_endpoint_info_added_keys@@APUS_0.3'>
      <parameter type-id='type-id-123'/>
      <parameter type-id='type-id-510'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_endpoint_info_data' mangled-name='apus_endpoint_info_data' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_endpoint_info_data@@APUS_0.2'>
      <parameter type-id='type-id-123'/>
      <return type-id='type-id-98'/>
    </function-decl>
    <function-decl name='apus_endpoint_info_feeds_another' mangled-name='apus_endpoint_info_feeds_another' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_endpoint_info_feeds_another@@APUS_0.5'>
      <parameter type-id='type-id-123'/>
      <parameter type-id='type-id-194'/>
      <return type-id='type-id-5'/>
    </function-decl>
    <function-decl name='apus_endpoint_info_origin' mangled-name='apus_endpoint_info_origin' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_endpoint_info_origin@@APUS_0.4'>
      <parameter type-id='type-id-123'/>
      <return type-id='type-id-100'/>
    </function-decl>
    <function-decl name='apus_endpoint_info_takes_identities' mangled-name='apus_endpoint_info_takes_identities' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_endpoint_info_takes_identities@@APUS_0.3'>
      <parameter type-id='type-id-123'/>
      <return type-id='type-id-5'/>
    </function-decl>
    <function-decl name='apus_endpoint_mismatch' mangled-name='apus_endpoint_mismatch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_endpoint_mismatch@@APUS_0'>
      <parameter type-id='type-id-123'/>
      <parameter type-id='type-id-123'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_feed_holdings' mangled-name='apus_feed_holdings' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_feed_holdings@@APUS_0.5'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-366'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_feed_new' mangled-name='apus_feed_new' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_feed_new@@APUS_0.8'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-363'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-79'/>
      <parameter type-id='type-id-340'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_feed_request_read' mangled-name='apus_feed_request_read' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_feed_request_read@@APUS_0.3'>
      <parameter type-id='type-id-79'/>
      <parameter type-id='type-id-247'/>
      <return type-id='type-id-5'/>
    </function-decl>
    <function-decl name='apus_feed_write' mangled-name='apus_feed_write' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_feed_write@@APUS_0.3'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-423'/>
      <parameter type-id='type-id-223'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_filter_check' mangled-name='apus_filter_check' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_check@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_filter_class_register' mangled-name='apus_filter_class_register' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_class_register@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-370'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_filter_class_unregister' mangled-name='apus_filter_class_unregister' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_class_unregister@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-16'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_filter_close' mangled-name='apus_filter_close' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_close@@APUS_0'>
      <parameter type-id='type-id-249'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_filter_describe' mangled-name='apus_filter_describe' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_describe@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_filter_describe_with' mangled-name='apus_filter_describe_with' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_describe_with@@APUS_0.2'>
      <parameter type-id='type-id-355'/>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_filter_match' mangled-name='apus_filter_match' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_match@@APUS_0'>
      <parameter type-id='type-id-368'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_filter_open' mangled-name='apus_filter_open' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_open@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-250'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_filter_open_with' mangled-name='apus_filter_open_with' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_filter_open_with@@APUS_0.2'>
      <parameter type-id='type-id-355'/>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-250'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_graph_watch_create' mangled-name='apus_graph_watch_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_graph_watch_create@@APUS_0.2'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-528'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-253'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_graph_watch_destroy' mangled-name='apus_graph_watch_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_graph_watch_destroy@@APUS_0.2'>
      <parameter type-id='type-id-252'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_guard_condition' mangled-name='apus_guard_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_guard_condition@@APUS_0'>
      <parameter type-id='type-id-243'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_guard_set' mangled-name='apus_guard_set' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_guard_set@@APUS_0'>
      <parameter type-id='type-id-242'/>
      <parameter type-id='type-id-5'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_host_clean' mangled-name='apus_host_clean' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_host_clean@@APUS_0'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-539'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_host_directory' mangled-name='apus_host_directory' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_host_directory@@APUS_0'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_host_visit' mangled-name='apus_host_visit' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_host_visit@@APUS_0'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-93'/>
      <parameter type-id='type-id-344'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_key_hasher_create' mangled-name='apus_key_hasher_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_key_hasher_create@@APUS_0.5'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-260'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_key_hasher_destroy' mangled-name='apus_key_hasher_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_key_hasher_destroy@@APUS_0.5'>
      <parameter type-id='type-id-259'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_key_hasher_hash' mangled-name='apus_key_hasher_hash' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_key_hasher_hash@@APUS_0.5'>
      <parameter type-id='type-id-389'/>
      <parameter type-id='type-id-423'/>
      <parameter type-id='type-id-87'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_last_error' mangled-name='apus_last_error' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_last_error@@APUS_0.2'>
      <parameter type-id='type-id-68'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_limit_blocking' mangled-name='apus_limit_blocking' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_limit_blocking@@APUS_0.4'>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_loan' mangled-name='apus_loan' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_loan@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-545'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_loan_sequences' mangled-name='apus_loan_sequences' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_loan_sequences@@APUS_0.2'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-324'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_log_failure' mangled-name='apus_log_failure' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_log_failure@@APUS_0.6'>
      <parameter type-id='type-id-68'/>
      <parameter type-id='type-id-16'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_log_flush' mangled-name='apus_log_flush' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_log_flush@@APUS_0.2'>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_nic_test' mangled-name='apus_nic_test' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_nic_test@@APUS_0.4'>
      <parameter type-id='type-id-355'/>
      <parameter type-id='type-id-405'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_notifier_arm' mangled-name='apus_notifier_arm' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_notifier_arm@@APUS_0.5'>
      <parameter type-id='type-id-267'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_notifier_destroy' mangled-name='apus_notifier_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_notifier_destroy@@APUS_0.5'>
      <parameter type-id='type-id-267'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_notifier_fd' mangled-name='apus_notifier_fd' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_notifier_fd@@APUS_0.5'>
      <parameter type-id='type-id-407'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_pair_mismatch' mangled-name='apus_pair_mismatch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_pair_mismatch@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_pair_route' mangled-name='apus_pair_route' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_pair_route@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-318'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_assert_liveliness' mangled-name='apus_participant_assert_liveliness' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_assert_liveliness@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_create' mangled-name='apus_participant_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_create@@APUS_0'>
      <parameter type-id='type-id-355'/>
      <parameter type-id='type-id-273'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_destroy' mangled-name='apus_participant_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_destroy@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_diagnose' mangled-name='apus_participant_diagnose' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_diagnose@@APUS_0.2'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-93'/>
      <parameter type-id='type-id-526'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_dispatch' mangled-name='apus_participant_dispatch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_dispatch@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_fd' mangled-name='apus_participant_fd' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_fd@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_guid' mangled-name='apus_participant_guid' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_guid@@APUS_0'>
      <parameter type-id='type-id-412'/>
      <return type-id='type-id-100'/>
    </function-decl>
    <function-decl name='apus_participant_info_data' mangled-name='apus_participant_info_data' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_info_data@@APUS_0.2'>
      <parameter type-id='type-id-122'/>
      <return type-id='type-id-79'/>
    </function-decl>
    <function-decl name='apus_participant_info_process' mangled-name='apus_participant_info_process' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_info_process@@APUS_0.7'>
      <parameter type-id='type-id-122'/>
      <parameter type-id='type-id-494'/>
      <return type-id='type-id-77'/>
    </function-decl>
    <function-decl name='apus_participant_info_unseen' mangled-name='apus_participant_info_unseen' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_info_unseen@@APUS_0.8'>
      <parameter type-id='type-id-122'/>
      <return type-id='type-id-210'/>
    </function-decl>
    <function-decl name='apus_participant_on_transmit' mangled-name='apus_participant_on_transmit' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_on_transmit@@APUS_0.4'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-535'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_profiles' mangled-name='apus_participant_profiles' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_profiles@@APUS_0.5'>
      <parameter type-id='type-id-412'/>
      <return type-id='type-id-418'/>
    </function-decl>
    <function-decl name='apus_participant_report' mangled-name='apus_participant_report' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_report@@APUS_0'>
      <parameter type-id='type-id-412'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_set_listener' mangled-name='apus_participant_set_listener' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_set_listener@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-392'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_set_user_data' mangled-name='apus_participant_set_user_data' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_set_user_data@@APUS_0.2'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_participant_worker_count' mangled-name='apus_participant_worker_count' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_participant_worker_count@@APUS_0'>
      <parameter type-id='type-id-412'/>
      <return type-id='type-id-77'/>
    </function-decl>
    <function-decl name='apus_policy_name' mangled-name='apus_policy_name' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_policy_name@@APUS_0'>
      <parameter type-id='type-id-68'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_predicate_between' mangled-name='apus_predicate_between' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_between@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-484'/>
      <parameter type-id='type-id-484'/>
      <parameter type-id='type-id-276'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_predicate_both' mangled-name='apus_predicate_both' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_both@@APUS_0'>
      <parameter type-id='type-id-415'/>
      <parameter type-id='type-id-415'/>
      <parameter type-id='type-id-276'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_predicate_compare' mangled-name='apus_predicate_compare' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_compare@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-23'/>
      <parameter type-id='type-id-484'/>
      <parameter type-id='type-id-276'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_predicate_either' mangled-name='apus_predicate_either' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_either@@APUS_0'>
      <parameter type-id='type-id-415'/>
      <parameter type-id='type-id-415'/>
      <parameter type-id='type-id-276'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_predicate_free' mangled-name='apus_predicate_free' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_free@@APUS_0'>
      <parameter type-id='type-id-275'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_predicate_in' mangled-name='apus_predicate_in' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_in@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-484'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-276'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_predicate_is_null' mangled-name='apus_predicate_is_null' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_is_null@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-276'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_predicate_like' mangled-name='apus_predicate_like' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_like@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-6'/>
      <parameter type-id='type-id-276'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_predicate_match' mangled-name='apus_predicate_match' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_match@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-276'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_predicate_not' mangled-name='apus_predicate_not' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_not@@APUS_0'>
      <parameter type-id='type-id-415'/>
      <parameter type-id='type-id-276'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_predicate_open' mangled-name='apus_predicate_open' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_open@@APUS_0'>
      <parameter type-id='type-id-415'/>
      <parameter type-id='type-id-250'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_predicate_text' mangled-name='apus_predicate_text' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_predicate_text@@APUS_0'>
      <parameter type-id='type-id-415'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_profile_apply' mangled-name='apus_profile_apply' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_profile_apply@@APUS_0.5'>
      <parameter type-id='type-id-418'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-279'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_profile_of_topic' mangled-name='apus_profile_of_topic' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_profile_of_topic@@APUS_0.5'>
      <parameter type-id='type-id-418'/>
      <parameter type-id='type-id-48'/>
      <parameter type-id='type-id-16'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_profiles_text' mangled-name='apus_profiles_text' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_profiles_text@@APUS_0.5'>
      <parameter type-id='type-id-418'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_publisher_begin_coherent' mangled-name='apus_publisher_begin_coherent' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_begin_coherent@@APUS_0'>
      <parameter type-id='type-id-106'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_publisher_create' mangled-name='apus_publisher_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_create@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-380'/>
      <parameter type-id='type-id-278'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_publisher_destroy' mangled-name='apus_publisher_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_destroy@@APUS_0'>
      <parameter type-id='type-id-106'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_publisher_end_coherent' mangled-name='apus_publisher_end_coherent' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_end_coherent@@APUS_0'>
      <parameter type-id='type-id-106'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_publisher_resume' mangled-name='apus_publisher_resume' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_resume@@APUS_0'>
      <parameter type-id='type-id-106'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_publisher_suspend' mangled-name='apus_publisher_suspend' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_publisher_suspend@@APUS_0'>
      <parameter type-id='type-id-106'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_qos_check' mangled-name='apus_qos_check' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_check@@APUS_0'>
      <parameter type-id='type-id-101'/>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-505'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_qos_from_profile' mangled-name='apus_qos_from_profile' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_from_profile@@APUS_0.5'>
      <parameter type-id='type-id-412'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-279'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_qos_mismatch' mangled-name='apus_qos_mismatch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_mismatch@@APUS_0'>
      <parameter type-id='type-id-101'/>
      <parameter type-id='type-id-101'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_qos_parse' mangled-name='apus_qos_parse' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_parse@@APUS_0.5'>
      <parameter type-id='type-id-418'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-279'/>
      <parameter type-id='type-id-281'/>
      <parameter type-id='type-id-280'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_qos_reader_default' mangled-name='apus_qos_reader_default' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_reader_default@@APUS_0'>
      <parameter type-id='type-id-279'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_qos_visit_words' mangled-name='apus_qos_visit_words' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_visit_words@@APUS_0.5'>
      <parameter type-id='type-id-101'/>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-537'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_qos_writer_default' mangled-name='apus_qos_writer_default' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_qos_writer_default@@APUS_0'>
      <parameter type-id='type-id-279'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_raw_await_types' mangled-name='apus_raw_await_types' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_await_types@@APUS_0.8'>
      <parameter type-id='type-id-272'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_raw_key' mangled-name='apus_raw_key' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_key@@APUS_0.2'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-423'/>
      <parameter type-id='type-id-282'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_raw_reader_acknowledge' mangled-name='apus_raw_reader_acknowledge' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_reader_acknowledge@@APUS_0.3'>
      <parameter type-id='type-id-285'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_raw_reader_destroy' mangled-name='apus_raw_reader_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_reader_destroy@@APUS_0.2'>
      <parameter type-id='type-id-285'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_raw_reader_lease_left' mangled-name='apus_raw_reader_lease_left' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_reader_lease_left@@APUS_0.4'>
      <parameter type-id='type-id-285'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-506'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_raw_reader_losses' mangled-name='apus_raw_reader_losses' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_reader_losses@@APUS_0.2'>
      <parameter type-id='type-id-285'/>
      <parameter type-id='type-id-283'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_raw_reader_mark' mangled-name='apus_raw_reader_mark' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_reader_mark@@APUS_0.3'>
      <parameter type-id='type-id-285'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_raw_reader_new' mangled-name='apus_raw_reader_new' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_reader_new@@APUS_0.4'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-427'/>
      <parameter type-id='type-id-421'/>
      <parameter type-id='type-id-286'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_raw_reader_reject' mangled-name='apus_raw_reader_reject' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_reader_reject@@APUS_0.4'>
      <parameter type-id='type-id-285'/>
      <parameter type-id='type-id-194'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_raw_reader_resume' mangled-name='apus_raw_reader_resume' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_reader_resume@@APUS_0.2'>
      <parameter type-id='type-id-285'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_raw_reader_unmark' mangled-name='apus_raw_reader_unmark' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_reader_unmark@@APUS_0.5'>
      <parameter type-id='type-id-285'/>
      <parameter type-id='type-id-194'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_raw_sample_arrival' mangled-name='apus_raw_sample_arrival' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_sample_arrival@@APUS_0.8'>
      <parameter type-id='type-id-423'/>
      <return type-id='type-id-21'/>
    </function-decl>
    <function-decl name='apus_raw_sample_origin' mangled-name='apus_raw_sample_origin' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_sample_origin@@APUS_0.4'>
      <parameter type-id='type-id-423'/>
      <parameter type-id='type-id-320'/>
      <return type-id='type-id-223'/>
    </function-decl>
    <function-decl name='apus_raw_sample_previous' mangled-name='apus_raw_sample_previous' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_sample_previous@@APUS_0.4'>
      <parameter type-id='type-id-423'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_raw_sample_standard' mangled-name='apus_raw_sample_standard' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_sample_standard@@APUS_0.5'>
      <parameter type-id='type-id-423'/>
      <parameter type-id='type-id-105'/>
      <return type-id='type-id-423'/>
    </function-decl>
    <function-decl name='apus_raw_settle_type' mangled-name='apus_raw_settle_type' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_raw_settle_type@@APUS_0.8'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-105'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_read' mangled-name='apus_read' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_read@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-319'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-464'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_read_next' mangled-name='apus_read_next' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_read_next@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-321'/>
      <parameter type-id='type-id-464'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_read_next_instance' mangled-name='apus_read_next_instance' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_read_next_instance@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-319'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-95'/>
      <parameter type-id='type-id-464'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_read_where' mangled-name='apus_read_where' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_read_where@@APUS_0'>
      <parameter type-id='type-id-242'/>
      <parameter type-id='type-id-319'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_available_status' mangled-name='apus_reader_available_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_available_status@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-239'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_deadline_status' mangled-name='apus_reader_deadline_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_deadline_status@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-246'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_destroy' mangled-name='apus_reader_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_destroy@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_reader_fd' mangled-name='apus_reader_fd' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_fd@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_guid' mangled-name='apus_reader_guid' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_guid@@APUS_0'>
      <parameter type-id='type-id-425'/>
      <return type-id='type-id-100'/>
    </function-decl>
    <function-decl name='apus_reader_historical_status' mangled-name='apus_reader_historical_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_historical_status@@APUS_0.4'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-255'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_incompatible_status' mangled-name='apus_reader_incompatible_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_incompatible_status@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-256'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_inconsistent_status' mangled-name='apus_reader_inconsistent_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_inconsistent_status@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-257'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_instance_key' mangled-name='apus_reader_instance_key' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_instance_key@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-95'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_liveliness_status' mangled-name='apus_reader_liveliness_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_liveliness_status@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-262'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_lookup_instance' mangled-name='apus_reader_lookup_instance' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_lookup_instance@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-95'/>
    </function-decl>
    <function-decl name='apus_reader_lost_status' mangled-name='apus_reader_lost_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_lost_status@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-264'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_matched' mangled-name='apus_reader_matched' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_matched@@APUS_0'>
      <parameter type-id='type-id-425'/>
      <return type-id='type-id-77'/>
    </function-decl>
    <function-decl name='apus_reader_matched_status' mangled-name='apus_reader_matched_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_matched_status@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-265'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_new' mangled-name='apus_reader_new' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_new@@APUS_0.4'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-427'/>
      <parameter type-id='type-id-289'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_notifier_create' mangled-name='apus_reader_notifier_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_notifier_create@@APUS_0.5'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-268'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_on_historical_data' mangled-name='apus_reader_on_historical_data' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_on_historical_data@@APUS_0.4'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-145'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_position' mangled-name='apus_reader_position' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_position@@APUS_0.3'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_qos' mangled-name='apus_reader_qos' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_qos@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-279'/>
      <parameter type-id='type-id-494'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_query_condition' mangled-name='apus_reader_query_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_query_condition@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-464'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-108'/>
      <parameter type-id='type-id-243'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_read_condition' mangled-name='apus_reader_read_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_read_condition@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-464'/>
      <parameter type-id='type-id-243'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_rejected_status' mangled-name='apus_reader_rejected_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_rejected_status@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-290'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_resume_state' mangled-name='apus_reader_resume_state' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_resume_state@@APUS_0.3'>
      <parameter type-id='type-id-288'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_sample_count' mangled-name='apus_reader_sample_count' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_sample_count@@APUS_0.6'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-509'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_set_data' mangled-name='apus_reader_set_data' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_set_data@@APUS_0.2'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-174'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_set_filter' mangled-name='apus_reader_set_filter' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_set_filter@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-108'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_reader_set_listener' mangled-name='apus_reader_set_listener' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_set_listener@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-392'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_set_never_block' mangled-name='apus_reader_set_never_block' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_set_never_block@@APUS_0.3'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-5'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_set_qos' mangled-name='apus_reader_set_qos' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_set_qos@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-101'/>
      <parameter type-id='type-id-505'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_set_watch_list' mangled-name='apus_reader_set_watch_list' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_set_watch_list@@APUS_0.3'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_status_changes' mangled-name='apus_reader_status_changes' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_status_changes@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-409'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_status_condition' mangled-name='apus_reader_status_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_status_condition@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-409'/>
      <parameter type-id='type-id-243'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_topic' mangled-name='apus_reader_topic' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_topic@@APUS_0'>
      <parameter type-id='type-id-425'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_reader_unwatch' mangled-name='apus_reader_unwatch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_unwatch@@APUS_0.3'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_wait' mangled-name='apus_reader_wait' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_wait@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_wait_filter' mangled-name='apus_reader_wait_filter' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_wait_filter@@APUS_0.3'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_wait_for_historical_data' mangled-name='apus_reader_wait_for_historical_data' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_wait_for_historical_data@@APUS_0.4'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_wait_matched' mangled-name='apus_reader_wait_matched' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_wait_matched@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reader_watch' mangled-name='apus_reader_watch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reader_watch@@APUS_0.3'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_reception_wall_time' mangled-name='apus_reception_wall_time' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_reception_wall_time@@APUS_0.2'>
      <parameter type-id='type-id-462'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_relay_create' mangled-name='apus_relay_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_relay_create@@APUS_0'>
      <parameter type-id='type-id-355'/>
      <parameter type-id='type-id-293'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_relay_destroy' mangled-name='apus_relay_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_relay_destroy@@APUS_0'>
      <parameter type-id='type-id-292'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_relay_poll' mangled-name='apus_relay_poll' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_relay_poll@@APUS_0'>
      <parameter type-id='type-id-292'/>
      <parameter type-id='type-id-93'/>
      <parameter type-id='type-id-531'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_relay_visit' mangled-name='apus_relay_visit' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_relay_visit@@APUS_0'>
      <parameter type-id='type-id-292'/>
      <parameter type-id='type-id-533'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_replier_create' mangled-name='apus_replier_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_replier_create@@APUS_0.2'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-466'/>
      <parameter type-id='type-id-296'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_replier_destroy' mangled-name='apus_replier_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_replier_destroy@@APUS_0.2'>
      <parameter type-id='type-id-295'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_replier_new' mangled-name='apus_replier_new' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_replier_new@@APUS_0.5'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-427'/>
      <parameter type-id='type-id-491'/>
      <parameter type-id='type-id-296'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_replier_reader' mangled-name='apus_replier_reader' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_replier_reader@@APUS_0.2'>
      <parameter type-id='type-id-433'/>
      <return type-id='type-id-288'/>
    </function-decl>
    <function-decl name='apus_replier_receive' mangled-name='apus_replier_receive' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_replier_receive@@APUS_0.2'>
      <parameter type-id='type-id-295'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-297'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_replier_send' mangled-name='apus_replier_send' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_replier_send@@APUS_0.2'>
      <parameter type-id='type-id-295'/>
      <parameter type-id='type-id-435'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_replier_send_cdr' mangled-name='apus_replier_send_cdr' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_replier_send_cdr@@APUS_0.2'>
      <parameter type-id='type-id-295'/>
      <parameter type-id='type-id-435'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_replier_send_encoded' mangled-name='apus_replier_send_encoded' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_replier_send_encoded@@APUS_0.3'>
      <parameter type-id='type-id-295'/>
      <parameter type-id='type-id-435'/>
      <parameter type-id='type-id-359'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_replier_writer' mangled-name='apus_replier_writer' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_replier_writer@@APUS_0.2'>
      <parameter type-id='type-id-433'/>
      <return type-id='type-id-339'/>
    </function-decl>
    <function-decl name='apus_request_id_of' mangled-name='apus_request_id_of' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_request_id_of@@APUS_0.2'>
      <parameter type-id='type-id-462'/>
      <return type-id='type-id-180'/>
    </function-decl>
    <function-decl name='apus_requester_call' mangled-name='apus_requester_call' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_call@@APUS_0.2'>
      <parameter type-id='type-id-299'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_requester_cancel' mangled-name='apus_requester_cancel' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_cancel@@APUS_0.2'>
      <parameter type-id='type-id-299'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_requester_create' mangled-name='apus_requester_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_create@@APUS_0.2'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-466'/>
      <parameter type-id='type-id-300'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_requester_destroy' mangled-name='apus_requester_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_destroy@@APUS_0.2'>
      <parameter type-id='type-id-299'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_requester_new' mangled-name='apus_requester_new' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_new@@APUS_0.5'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-491'/>
      <parameter type-id='type-id-427'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-300'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_requester_oldest' mangled-name='apus_requester_oldest' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_oldest@@APUS_0.3'>
      <parameter type-id='type-id-437'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_requester_reader' mangled-name='apus_requester_reader' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_reader@@APUS_0.2'>
      <parameter type-id='type-id-437'/>
      <return type-id='type-id-288'/>
    </function-decl>
    <function-decl name='apus_requester_receive' mangled-name='apus_requester_receive' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_receive@@APUS_0.2'>
      <parameter type-id='type-id-299'/>
      <parameter type-id='type-id-93'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_requester_receive_sample' mangled-name='apus_requester_receive_sample' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_receive_sample@@APUS_0.2'>
      <parameter type-id='type-id-299'/>
      <parameter type-id='type-id-93'/>
      <parameter type-id='type-id-319'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_requester_repliers' mangled-name='apus_requester_repliers' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_repliers@@APUS_0.3'>
      <parameter type-id='type-id-299'/>
      <parameter type-id='type-id-254'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_requester_send' mangled-name='apus_requester_send' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_send@@APUS_0.2'>
      <parameter type-id='type-id-299'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_requester_send_cdr' mangled-name='apus_requester_send_cdr' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_send_cdr@@APUS_0.2'>
      <parameter type-id='type-id-299'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_requester_send_encoded' mangled-name='apus_requester_send_encoded' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_send_encoded@@APUS_0.3'>
      <parameter type-id='type-id-299'/>
      <parameter type-id='type-id-359'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_requester_set_correlator' mangled-name='apus_requester_set_correlator' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_set_correlator@@APUS_0.3'>
      <parameter type-id='type-id-299'/>
      <parameter type-id='type-id-508'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_requester_wait_replier' mangled-name='apus_requester_wait_replier' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_wait_replier@@APUS_0.2'>
      <parameter type-id='type-id-299'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_requester_writer' mangled-name='apus_requester_writer' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_requester_writer@@APUS_0.2'>
      <parameter type-id='type-id-437'/>
      <return type-id='type-id-339'/>
    </function-decl>
    <function-decl name='apus_return' mangled-name='apus_return' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_return@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-319'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_call' mangled-name='apus_ros_call' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_call@@APUS_0.2'>
      <parameter type-id='type-id-302'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_client_create' mangled-name='apus_ros_client_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_client_create@@APUS_0.2'>
      <parameter type-id='type-id-309'/>
      <parameter type-id='type-id-456'/>
      <parameter type-id='type-id-303'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_client_create_with' mangled-name='apus_ros_client_create_with' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_client_create_with@@APUS_0.3'>
      <parameter type-id='type-id-309'/>
      <parameter type-id='type-id-466'/>
      <parameter type-id='type-id-223'/>
      <parameter type-id='type-id-303'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_client_destroy' mangled-name='apus_ros_client_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_client_destroy@@APUS_0.2'>
      <parameter type-id='type-id-302'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_ros_client_has_server' mangled-name='apus_ros_client_has_server' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_client_has_server@@APUS_0.3'>
      <parameter type-id='type-id-302'/>
      <return type-id='type-id-5'/>
    </function-decl>
    <function-decl name='apus_ros_client_reader' mangled-name='apus_ros_client_reader' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_client_reader@@APUS_0.2'>
      <parameter type-id='type-id-439'/>
      <return type-id='type-id-288'/>
    </function-decl>
    <function-decl name='apus_ros_client_send' mangled-name='apus_ros_client_send' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_client_send@@APUS_0.2'>
      <parameter type-id='type-id-302'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_ros_client_send_encoded' mangled-name='apus_ros_client_send_encoded' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_client_send_encoded@@APUS_0.3'>
      <parameter type-id='type-id-302'/>
      <parameter type-id='type-id-359'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_ros_client_take' mangled-name='apus_ros_client_take' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_client_take@@APUS_0.2'>
      <parameter type-id='type-id-302'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_ros_client_take_loan' mangled-name='apus_ros_client_take_loan' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_client_take_loan@@APUS_0.3'>
      <parameter type-id='type-id-302'/>
      <parameter type-id='type-id-307'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_ros_client_writer' mangled-name='apus_ros_client_writer' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_client_writer@@APUS_0.3'>
      <parameter type-id='type-id-439'/>
      <return type-id='type-id-339'/>
    </function-decl>
    <function-decl name='apus_ros_context_add_node' mangled-name='apus_ros_context_add_node' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_context_add_node@@APUS_0.3'>
      <parameter type-id='type-id-305'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-310'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_context_create' mangled-name='apus_ros_context_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_context_create@@APUS_0.3'>
      <parameter type-id='type-id-444'/>
      <parameter type-id='type-id-306'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_context_destroy' mangled-name='apus_ros_context_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_context_destroy@@APUS_0.3'>
      <parameter type-id='type-id-305'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_ros_context_graph_sample' mangled-name='apus_ros_context_graph_sample' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_context_graph_sample@@APUS_0.4'>
      <parameter type-id='type-id-305'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_context_graph_type' mangled-name='apus_ros_context_graph_type' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_context_graph_type@@APUS_0.3'>
      <parameter type-id='type-id-442'/>
      <return type-id='type-id-105'/>
    </function-decl>
    <function-decl name='apus_ros_context_participant' mangled-name='apus_ros_context_participant' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_context_participant@@APUS_0.3'>
      <parameter type-id='type-id-442'/>
      <return type-id='type-id-272'/>
    </function-decl>
    <function-decl name='apus_ros_dds_topic' mangled-name='apus_ros_dds_topic' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_dds_topic@@APUS_0.3'>
      <parameter type-id='type-id-55'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_ros_dds_type_name' mangled-name='apus_ros_dds_type_name' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_dds_type_name@@APUS_0.2'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_ros_error' mangled-name='apus_ros_error' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_error@@APUS_0.2'>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_ros_graph_type' mangled-name='apus_ros_graph_type' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_graph_type@@APUS_0.2'>
      <parameter type-id='type-id-316'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-478'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_message_init' mangled-name='apus_ros_message_init' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_message_init@@APUS_0.2'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_ros_node_create' mangled-name='apus_ros_node_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_node_create@@APUS_0.2'>
      <parameter type-id='type-id-450'/>
      <parameter type-id='type-id-310'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_node_destroy' mangled-name='apus_ros_node_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_node_destroy@@APUS_0.2'>
      <parameter type-id='type-id-309'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_ros_node_participant' mangled-name='apus_ros_node_participant' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_node_participant@@APUS_0.2'>
      <parameter type-id='type-id-448'/>
      <return type-id='type-id-272'/>
    </function-decl>
    <function-decl name='apus_ros_publisher_destroy' mangled-name='apus_ros_publisher_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_publisher_destroy@@APUS_0.2'>
      <parameter type-id='type-id-309'/>
      <parameter type-id='type-id-339'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_ros_publisher_new' mangled-name='apus_ros_publisher_new' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_publisher_new@@APUS_0.5'>
      <parameter type-id='type-id-309'/>
      <parameter type-id='type-id-491'/>
      <parameter type-id='type-id-223'/>
      <parameter type-id='type-id-340'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_qos' mangled-name='apus_ros_qos' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_qos@@APUS_0.2'>
      <parameter type-id='type-id-57'/>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-279'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_ros_resolve' mangled-name='apus_ros_resolve' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_resolve@@APUS_0.2'>
      <parameter type-id='type-id-448'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_service_create' mangled-name='apus_ros_service_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_service_create@@APUS_0.2'>
      <parameter type-id='type-id-309'/>
      <parameter type-id='type-id-456'/>
      <parameter type-id='type-id-314'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_service_create_with' mangled-name='apus_ros_service_create_with' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_service_create_with@@APUS_0.3'>
      <parameter type-id='type-id-309'/>
      <parameter type-id='type-id-466'/>
      <parameter type-id='type-id-223'/>
      <parameter type-id='type-id-314'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_service_destroy' mangled-name='apus_ros_service_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_service_destroy@@APUS_0.2'>
      <parameter type-id='type-id-313'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_ros_service_reader' mangled-name='apus_ros_service_reader' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_service_reader@@APUS_0.2'>
      <parameter type-id='type-id-454'/>
      <return type-id='type-id-288'/>
    </function-decl>
    <function-decl name='apus_ros_service_respond' mangled-name='apus_ros_service_respond' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_service_respond@@APUS_0.2'>
      <parameter type-id='type-id-313'/>
      <parameter type-id='type-id-452'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_service_respond_encoded' mangled-name='apus_ros_service_respond_encoded' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_service_respond_encoded@@APUS_0.3'>
      <parameter type-id='type-id-313'/>
      <parameter type-id='type-id-452'/>
      <parameter type-id='type-id-359'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_service_take' mangled-name='apus_ros_service_take' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_service_take@@APUS_0.2'>
      <parameter type-id='type-id-313'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-311'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_service_take_loan' mangled-name='apus_ros_service_take_loan' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_service_take_loan@@APUS_0.3'>
      <parameter type-id='type-id-313'/>
      <parameter type-id='type-id-307'/>
      <parameter type-id='type-id-311'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_subscription_destroy' mangled-name='apus_ros_subscription_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_subscription_destroy@@APUS_0.2'>
      <parameter type-id='type-id-309'/>
      <parameter type-id='type-id-288'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_ros_subscription_new' mangled-name='apus_ros_subscription_new' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_subscription_new@@APUS_0.5'>
      <parameter type-id='type-id-309'/>
      <parameter type-id='type-id-427'/>
      <parameter type-id='type-id-223'/>
      <parameter type-id='type-id-289'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_topic_name' mangled-name='apus_ros_topic_name' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_topic_name@@APUS_0.3'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_type_hash' mangled-name='apus_ros_type_hash' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_type_hash@@APUS_0.2'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-353'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_type_name' mangled-name='apus_ros_type_name' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_type_name@@APUS_0.2'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-353'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_ros_types_add' mangled-name='apus_ros_types_add' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_types_add@@APUS_0.2'>
      <parameter type-id='type-id-316'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-478'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_types_add_schema' mangled-name='apus_ros_types_add_schema' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_types_add_schema@@APUS_0.3'>
      <parameter type-id='type-id-316'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-478'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_types_at' mangled-name='apus_ros_types_at' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_types_at@@APUS_0.2'>
      <parameter type-id='type-id-458'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-446'/>
    </function-decl>
    <function-decl name='apus_ros_types_create' mangled-name='apus_ros_types_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_types_create@@APUS_0.2'>
      <parameter type-id='type-id-102'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-317'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_ros_types_destroy' mangled-name='apus_ros_types_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_types_destroy@@APUS_0.2'>
      <parameter type-id='type-id-316'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_ros_types_load' mangled-name='apus_ros_types_load' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_ros_types_load@@APUS_0.2'>
      <parameter type-id='type-id-316'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-478'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_route_reason_text' mangled-name='apus_route_reason_text' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_route_reason_text@@APUS_0'>
      <parameter type-id='type-id-68'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_sample_image' mangled-name='apus_sample_image' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_sample_image@@APUS_0'>
      <parameter type-id='type-id-425'/>
      <parameter type-id='type-id-460'/>
      <return type-id='type-id-80'/>
    </function-decl>
    <function-decl name='apus_sample_value' mangled-name='apus_sample_value' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_sample_value@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-460'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_set_log_handler' mangled-name='apus_set_log_handler' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_set_log_handler@@APUS_0.2'>
      <parameter type-id='type-id-263'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-43'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_set_log_rate' mangled-name='apus_set_log_rate' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_set_log_rate@@APUS_0.2'>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_shm_reason_text' mangled-name='apus_shm_reason_text' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_shm_reason_text@@APUS_0'>
      <parameter type-id='type-id-68'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_stats_close' mangled-name='apus_stats_close' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_close@@APUS_0'>
      <parameter type-id='type-id-326'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_stats_find' mangled-name='apus_stats_find' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_find@@APUS_0.2'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-350'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_stats_is_stale' mangled-name='apus_stats_is_stale' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_is_stale@@APUS_0'>
      <parameter type-id='type-id-472'/>
      <return type-id='type-id-5'/>
    </function-decl>
    <function-decl name='apus_stats_open' mangled-name='apus_stats_open' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_open@@APUS_0'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-327'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_stats_pid' mangled-name='apus_stats_pid' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_pid@@APUS_0'>
      <parameter type-id='type-id-472'/>
      <return type-id='type-id-77'/>
    </function-decl>
    <function-decl name='apus_stats_time_ns' mangled-name='apus_stats_time_ns' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_time_ns@@APUS_0'>
      <parameter type-id='type-id-472'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_stats_visit' mangled-name='apus_stats_visit' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_stats_visit@@APUS_0'>
      <parameter type-id='type-id-326'/>
      <parameter type-id='type-id-348'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_status_name' mangled-name='apus_status_name' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_status_name@@APUS_0'>
      <parameter type-id='type-id-68'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_store_same_type' mangled-name='apus_store_same_type' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_store_same_type@@APUS_0.5'>
      <parameter type-id='type-id-79'/>
      <parameter type-id='type-id-79'/>
      <return type-id='type-id-5'/>
    </function-decl>
    <function-decl name='apus_store_set_answers' mangled-name='apus_store_set_answers' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_store_set_answers@@APUS_0.4'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-328'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_store_set_counter' mangled-name='apus_store_set_counter' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_store_set_counter@@APUS_0.5'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-63'/>
      <parameter type-id='type-id-75'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_store_suspend' mangled-name='apus_store_suspend' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_store_suspend@@APUS_0.5'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-113'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_strerror' mangled-name='apus_strerror' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_strerror@@APUS_0'>
      <parameter type-id='type-id-68'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_subscriber_begin_access' mangled-name='apus_subscriber_begin_access' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_subscriber_begin_access@@APUS_0'>
      <parameter type-id='type-id-107'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_subscriber_create' mangled-name='apus_subscriber_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_subscriber_create@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-380'/>
      <parameter type-id='type-id-330'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_subscriber_destroy' mangled-name='apus_subscriber_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_subscriber_destroy@@APUS_0'>
      <parameter type-id='type-id-107'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_subscriber_end_access' mangled-name='apus_subscriber_end_access' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_subscriber_end_access@@APUS_0'>
      <parameter type-id='type-id-107'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_subscriber_readers' mangled-name='apus_subscriber_readers' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_subscriber_readers@@APUS_0'>
      <parameter type-id='type-id-107'/>
      <parameter type-id='type-id-464'/>
      <parameter type-id='type-id-289'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_take' mangled-name='apus_take' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_take@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-319'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-464'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_take_many' mangled-name='apus_take_many' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_take_many@@APUS_0.6'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-321'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_take_next' mangled-name='apus_take_next' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_take_next@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-321'/>
      <parameter type-id='type-id-464'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_take_next_instance' mangled-name='apus_take_next_instance' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_take_next_instance@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-319'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-95'/>
      <parameter type-id='type-id-464'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_take_where' mangled-name='apus_take_where' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_take_where@@APUS_0'>
      <parameter type-id='type-id-242'/>
      <parameter type-id='type-id-319'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_type_build' mangled-name='apus_type_build' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_build@@APUS_0.2'>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-478'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_type_builtin' mangled-name='apus_type_builtin' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_builtin@@APUS_0'>
      <parameter type-id='type-id-16'/>
      <return type-id='type-id-105'/>
    </function-decl>
    <function-decl name='apus_type_builtin_of_hash' mangled-name='apus_type_builtin_of_hash' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_builtin_of_hash@@APUS_0.8'>
      <parameter type-id='type-id-103'/>
      <return type-id='type-id-105'/>
    </function-decl>
    <function-decl name='apus_type_check' mangled-name='apus_type_check' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_check@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_type_decode' mangled-name='apus_type_decode' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_decode@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_type_differs_in_fast_dds' mangled-name='apus_type_differs_in_fast_dds' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_differs_in_fast_dds@@APUS_0.8'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-68'/>
      <return type-id='type-id-5'/>
    </function-decl>
    <function-decl name='apus_type_encode' mangled-name='apus_type_encode' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_encode@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-68'/>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_type_fetch' mangled-name='apus_type_fetch' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_fetch@@APUS_0.2'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-93'/>
      <parameter type-id='type-id-478'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_type_free' mangled-name='apus_type_free' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_free@@APUS_0.2'>
      <parameter type-id='type-id-105'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_type_idl_name' mangled-name='apus_type_idl_name' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_idl_name@@APUS_0.8'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_type_is_keyed' mangled-name='apus_type_is_keyed' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_is_keyed@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <return type-id='type-id-5'/>
    </function-decl>
    <function-decl name='apus_type_lookup' mangled-name='apus_type_lookup' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_lookup@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-93'/>
      <parameter type-id='type-id-478'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_type_max_bytes' mangled-name='apus_type_max_bytes' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_max_bytes@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-68'/>
      <return type-id='type-id-88'/>
    </function-decl>
    <function-decl name='apus_type_opaque' mangled-name='apus_type_opaque' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_opaque@@APUS_0.2'>
      <parameter type-id='type-id-5'/>
      <return type-id='type-id-105'/>
    </function-decl>
    <function-decl name='apus_type_program' mangled-name='apus_type_program' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_program@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-68'/>
      <parameter type-id='type-id-270'/>
      <return type-id='type-id-77'/>
    </function-decl>
    <function-decl name='apus_type_refuse_member' mangled-name='apus_type_refuse_member' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_refuse_member@@APUS_0.6'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-16'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_type_to_idl' mangled-name='apus_type_to_idl' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_to_idl@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-353'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_type_view' mangled-name='apus_type_view' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_type_view@@APUS_0'>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_udp_close' mangled-name='apus_udp_close' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_udp_close@@APUS_0.8'>
      <parameter type-id='type-id-332'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_udp_condition' mangled-name='apus_udp_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_udp_condition@@APUS_0.8'>
      <parameter type-id='type-id-332'/>
      <parameter type-id='type-id-243'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_udp_dropped' mangled-name='apus_udp_dropped' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_udp_dropped@@APUS_0.8'>
      <parameter type-id='type-id-332'/>
      <return type-id='type-id-75'/>
    </function-decl>
    <function-decl name='apus_udp_open' mangled-name='apus_udp_open' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_udp_open@@APUS_0.8'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-482'/>
      <parameter type-id='type-id-333'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_udp_port' mangled-name='apus_udp_port' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_udp_port@@APUS_0.8'>
      <parameter type-id='type-id-480'/>
      <return type-id='type-id-160'/>
    </function-decl>
    <function-decl name='apus_udp_receive' mangled-name='apus_udp_receive' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_udp_receive@@APUS_0.8'>
      <parameter type-id='type-id-332'/>
      <parameter type-id='type-id-245'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_udp_send' mangled-name='apus_udp_send' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_udp_send@@APUS_0.8'>
      <parameter type-id='type-id-332'/>
      <parameter type-id='type-id-92'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_unregister' mangled-name='apus_unregister' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_unregister@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_version' mangled-name='apus_version' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_version@@APUS_0'>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_visit_endpoints' mangled-name='apus_visit_endpoints' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_visit_endpoints@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-342'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_visit_participants' mangled-name='apus_visit_participants' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_visit_participants@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-346'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_visit_reader_stats' mangled-name='apus_visit_reader_stats' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_visit_reader_stats@@APUS_0'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-533'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_visit_stats' mangled-name='apus_visit_stats' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_visit_stats@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-533'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_visit_writer_stats' mangled-name='apus_visit_writer_stats' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_visit_writer_stats@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-533'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_waitset_attach' mangled-name='apus_waitset_attach' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_attach@@APUS_0'>
      <parameter type-id='type-id-336'/>
      <parameter type-id='type-id-242'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_waitset_create' mangled-name='apus_waitset_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_create@@APUS_0'>
      <parameter type-id='type-id-337'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_waitset_destroy' mangled-name='apus_waitset_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_destroy@@APUS_0'>
      <parameter type-id='type-id-336'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_waitset_detach' mangled-name='apus_waitset_detach' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_detach@@APUS_0'>
      <parameter type-id='type-id-336'/>
      <parameter type-id='type-id-242'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_waitset_fd' mangled-name='apus_waitset_fd' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_fd@@APUS_0'>
      <parameter type-id='type-id-336'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_waitset_wait' mangled-name='apus_waitset_wait' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_waitset_wait@@APUS_0'>
      <parameter type-id='type-id-336'/>
      <parameter type-id='type-id-243'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_worker_fd' mangled-name='apus_worker_fd' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_worker_fd@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_worker_poll' mangled-name='apus_worker_poll' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_worker_poll@@APUS_0'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_write' mangled-name='apus_write' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_write_as' mangled-name='apus_write_as' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_as@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-22'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_write_cdr' mangled-name='apus_write_cdr' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_cdr@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_write_cdr_with' mangled-name='apus_write_cdr_with' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_cdr_with@@APUS_0.2'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-487'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_write_encoded' mangled-name='apus_write_encoded' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_encoded@@APUS_0.3'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-359'/>
      <parameter type-id='type-id-487'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_write_loaned' mangled-name='apus_write_loaned' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_loaned@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_write_many' mangled-name='apus_write_many' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_many@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_write_raw' mangled-name='apus_write_raw' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_raw@@APUS_0.2'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-423'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_write_related' mangled-name='apus_write_related' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_related@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-22'/>
      <parameter type-id='type-id-93'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_write_with' mangled-name='apus_write_with' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_write_with@@APUS_0.2'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-487'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_writer_assert_liveliness' mangled-name='apus_writer_assert_liveliness' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_assert_liveliness@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_deadline_status' mangled-name='apus_writer_deadline_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_deadline_status@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-246'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_destroy' mangled-name='apus_writer_destroy' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_destroy@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <return type-id='type-id-543'/>
    </function-decl>
    <function-decl name='apus_writer_flush' mangled-name='apus_writer_flush' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_flush@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_guid' mangled-name='apus_writer_guid' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_guid@@APUS_0'>
      <parameter type-id='type-id-489'/>
      <return type-id='type-id-100'/>
    </function-decl>
    <function-decl name='apus_writer_incompatible_status' mangled-name='apus_writer_incompatible_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_incompatible_status@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-256'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_inconsistent_status' mangled-name='apus_writer_inconsistent_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_inconsistent_status@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-257'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_linger' mangled-name='apus_writer_linger' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_linger@@APUS_0.8'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_liveliness_status' mangled-name='apus_writer_liveliness_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_liveliness_status@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-261'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_matched' mangled-name='apus_writer_matched' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_matched@@APUS_0'>
      <parameter type-id='type-id-489'/>
      <return type-id='type-id-77'/>
    </function-decl>
    <function-decl name='apus_writer_matched_status' mangled-name='apus_writer_matched_status' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_matched_status@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-269'/>
      <parameter type-id='type-id-265'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_new' mangled-name='apus_writer_new' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_new@@APUS_0.4'>
      <parameter type-id='type-id-272'/>
      <parameter type-id='type-id-491'/>
      <parameter type-id='type-id-340'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_notifier_create' mangled-name='apus_writer_notifier_create' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_notifier_create@@APUS_0.5'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-268'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_qos' mangled-name='apus_writer_qos' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_qos@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-279'/>
      <parameter type-id='type-id-494'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_set_data' mangled-name='apus_writer_set_data' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_set_data@@APUS_0.2'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-174'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_set_demote_after' mangled-name='apus_writer_set_demote_after' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_set_demote_after@@APUS_0.2'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_set_listener' mangled-name='apus_writer_set_listener' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_set_listener@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-392'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_set_next_number' mangled-name='apus_writer_set_next_number' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_set_next_number@@APUS_0.4'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_set_qos' mangled-name='apus_writer_set_qos' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_set_qos@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-101'/>
      <parameter type-id='type-id-505'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_set_rate_limit' mangled-name='apus_writer_set_rate_limit' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_set_rate_limit@@APUS_0.2'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-75'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_set_strength' mangled-name='apus_writer_set_strength' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_set_strength@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-133'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_status_changes' mangled-name='apus_writer_status_changes' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_status_changes@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-409'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_status_condition' mangled-name='apus_writer_status_condition' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_status_condition@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-409'/>
      <parameter type-id='type-id-243'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_stored_number' mangled-name='apus_writer_stored_number' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_stored_number@@APUS_0.4'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_writer_stored_number_step' mangled-name='apus_writer_stored_number_step' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_stored_number_step@@APUS_0.5'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-334'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-93'/>
    </function-decl>
    <function-decl name='apus_writer_topic' mangled-name='apus_writer_topic' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_topic@@APUS_0'>
      <parameter type-id='type-id-489'/>
      <return type-id='type-id-16'/>
    </function-decl>
    <function-decl name='apus_writer_wait_acked' mangled-name='apus_writer_wait_acked' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_wait_acked@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_wait_acked_step' mangled-name='apus_writer_wait_acked_step' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_wait_acked_step@@APUS_0.5'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-334'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_wait_discovered' mangled-name='apus_writer_wait_discovered' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_wait_discovered@@APUS_0.5'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_wait_matched' mangled-name='apus_writer_wait_matched' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_wait_matched@@APUS_0'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_wait_stored' mangled-name='apus_writer_wait_stored' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_wait_stored@@APUS_0.2'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <function-decl name='apus_writer_wait_stored_step' mangled-name='apus_writer_wait_stored_step' visibility='default' binding='global' size-in-bits='64' elf-symbol-id='apus_writer_wait_stored_step@@APUS_0.5'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-334'/>
      <parameter type-id='type-id-93'/>
      <return type-id='type-id-68'/>
    </function-decl>
    <var-decl name='type_apus_codec' type-id='type-id-81' mangled-name='type_apus_codec' visibility='default' elf-symbol-id='type_apus_codec'/>
    <var-decl name='type_apus_codec_key' type-id='type-id-89' mangled-name='type_apus_codec_key' visibility='default' elf-symbol-id='type_apus_codec_key'/>
    <var-decl name='type_apus_config_section' type-id='type-id-25' mangled-name='type_apus_config_section' visibility='default' elf-symbol-id='type_apus_config_section'/>
    <var-decl name='type_apus_config_origin' type-id='type-id-24' mangled-name='type_apus_config_origin' visibility='default' elf-symbol-id='type_apus_config_origin'/>
    <var-decl name='type_apus_result' type-id='type-id-53' mangled-name='type_apus_result' visibility='default' elf-symbol-id='type_apus_result'/>
    <var-decl name='type_apus_nic_result' type-id='type-id-44' mangled-name='type_apus_nic_result' visibility='default' elf-symbol-id='type_apus_nic_result'/>
    <var-decl name='type_apus_nic_check' type-id='type-id-153' mangled-name='type_apus_nic_check' visibility='default' elf-symbol-id='type_apus_nic_check'/>
    <var-decl name='type_apus_filter_limits' type-id='type-id-118' mangled-name='type_apus_filter_limits' visibility='default' elf-symbol-id='type_apus_filter_limits'/>
    <var-decl name='type_apus_filter_source' type-id='type-id-119' mangled-name='type_apus_filter_source' visibility='default' elf-symbol-id='type_apus_filter_source'/>
    <var-decl name='type_apus_historical_state' type-id='type-id-34' mangled-name='type_apus_historical_state' visibility='default' elf-symbol-id='type_apus_historical_state'/>
    <var-decl name='type_apus_host_state' type-id='type-id-37' mangled-name='type_apus_host_state' visibility='default' elf-symbol-id='type_apus_host_state'/>
    <var-decl name='type_apus_host_kind' type-id='type-id-36' mangled-name='type_apus_host_kind' visibility='default' elf-symbol-id='type_apus_host_kind'/>
    <var-decl name='type_apus_log_level' type-id='type-id-43' mangled-name='type_apus_log_level' visibility='default' elf-symbol-id='type_apus_log_level'/>
    <var-decl name='type_apus_graph_change' type-id='type-id-33' mangled-name='type_apus_graph_change' visibility='default' elf-symbol-id='type_apus_graph_change'/>
    <var-decl name='type_apus_known' type-id='type-id-40' mangled-name='type_apus_known' visibility='default' elf-symbol-id='type_apus_known'/>
    <var-decl name='type_apus_route_reason' type-id='type-id-58' mangled-name='type_apus_route_reason' visibility='default' elf-symbol-id='type_apus_route_reason'/>
    <var-decl name='type_apus_shm_reason' type-id='type-id-60' mangled-name='type_apus_shm_reason' visibility='default' elf-symbol-id='type_apus_shm_reason'/>
    <var-decl name='type_apus_compare_op' type-id='type-id-23' mangled-name='type_apus_compare_op' visibility='default' elf-symbol-id='type_apus_compare_op'/>
    <var-decl name='type_apus_value_kind' type-id='type-id-66' mangled-name='type_apus_value_kind' visibility='default' elf-symbol-id='type_apus_value_kind'/>
    <var-decl name='type_apus_qos_rules' type-id='type-id-48' mangled-name='type_apus_qos_rules' visibility='default' elf-symbol-id='type_apus_qos_rules'/>
    <var-decl name='type_apus_reliability' type-id='type-id-51' mangled-name='type_apus_reliability' visibility='default' elf-symbol-id='type_apus_reliability'/>
    <var-decl name='type_apus_durability' type-id='type-id-27' mangled-name='type_apus_durability' visibility='default' elf-symbol-id='type_apus_durability'/>
    <var-decl name='type_apus_history' type-id='type-id-35' mangled-name='type_apus_history' visibility='default' elf-symbol-id='type_apus_history'/>
    <var-decl name='type_apus_liveliness' type-id='type-id-42' mangled-name='type_apus_liveliness' visibility='default' elf-symbol-id='type_apus_liveliness'/>
    <var-decl name='type_apus_ownership' type-id='type-id-46' mangled-name='type_apus_ownership' visibility='default' elf-symbol-id='type_apus_ownership'/>
    <var-decl name='type_apus_destination_order' type-id='type-id-26' mangled-name='type_apus_destination_order' visibility='default' elf-symbol-id='type_apus_destination_order'/>
    <var-decl name='type_apus_type_coercion' type-id='type-id-65' mangled-name='type_apus_type_coercion' visibility='default' elf-symbol-id='type_apus_type_coercion'/>
    <var-decl name='type_apus_access_scope' type-id='type-id-19' mangled-name='type_apus_access_scope' visibility='default' elf-symbol-id='type_apus_access_scope'/>
    <var-decl name='type_apus_policy' type-id='type-id-47' mangled-name='type_apus_policy' visibility='default' elf-symbol-id='type_apus_policy'/>
    <var-decl name='type_apus_type_consistency' type-id='type-id-163' mangled-name='type_apus_type_consistency' visibility='default' elf-symbol-id='type_apus_type_consistency'/>
    <var-decl name='type_apus_instance_state' type-id='type-id-38' mangled-name='type_apus_instance_state' visibility='default' elf-symbol-id='type_apus_instance_state'/>
    <var-decl name='type_apus_sample_state' type-id='type-id-59' mangled-name='type_apus_sample_state' visibility='default' elf-symbol-id='type_apus_sample_state'/>
    <var-decl name='type_apus_view_state' type-id='type-id-67' mangled-name='type_apus_view_state' visibility='default' elf-symbol-id='type_apus_view_state'/>
    <var-decl name='type_apus_watch_list' type-id='type-id-215' mangled-name='type_apus_watch_list' visibility='default' elf-symbol-id='type_apus_watch_list'/>
    <var-decl name='type_apus_relay_event_kind' type-id='type-id-50' mangled-name='type_apus_relay_event_kind' visibility='default' elf-symbol-id='type_apus_relay_event_kind'/>
    <var-decl name='type_apus_start' type-id='type-id-199' mangled-name='type_apus_start' visibility='default' elf-symbol-id='type_apus_start'/>
    <var-decl name='type_apus_resume_state' type-id='type-id-54' mangled-name='type_apus_resume_state' visibility='default' elf-symbol-id='type_apus_resume_state'/>
    <var-decl name='type_apus_ros_profile' type-id='type-id-57' mangled-name='type_apus_ros_profile' visibility='default' elf-symbol-id='type_apus_ros_profile'/>
    <var-decl name='type_apus_ros_flag' type-id='type-id-56' mangled-name='type_apus_ros_flag' visibility='default' elf-symbol-id='type_apus_ros_flag'/>
    <var-decl name='type_apus_ros_channel' type-id='type-id-55' mangled-name='type_apus_ros_channel' visibility='default' elf-symbol-id='type_apus_ros_channel'/>
    <var-decl name='type_apus_ros_constant' type-id='type-id-181' mangled-name='type_apus_ros_constant' visibility='default' elf-symbol-id='type_apus_ros_constant'/>
    <var-decl name='type_apus_stats_kind' type-id='type-id-61' mangled-name='type_apus_stats_kind' visibility='default' elf-symbol-id='type_apus_stats_kind'/>
    <var-decl name='type_apus_status_kind' type-id='type-id-62' mangled-name='type_apus_status_kind' visibility='default' elf-symbol-id='type_apus_status_kind'/>
    <var-decl name='type_apus_rejected' type-id='type-id-49' mangled-name='type_apus_rejected' visibility='default' elf-symbol-id='type_apus_rejected'/>
    <var-decl name='type_apus_listen_on' type-id='type-id-41' mangled-name='type_apus_listen_on' visibility='default' elf-symbol-id='type_apus_listen_on'/>
    <var-decl name='type_apus_arrival' type-id='type-id-21' mangled-name='type_apus_arrival' visibility='default' elf-symbol-id='type_apus_arrival'/>
    <var-decl name='type_apus_store_question' type-id='type-id-64' mangled-name='type_apus_store_question' visibility='default' elf-symbol-id='type_apus_store_question'/>
    <var-decl name='type_apus_store_counter' type-id='type-id-63' mangled-name='type_apus_store_counter' visibility='default' elf-symbol-id='type_apus_store_counter'/>
    <var-decl name='type_apus_feed_tag' type-id='type-id-32' mangled-name='type_apus_feed_tag' visibility='default' elf-symbol-id='type_apus_feed_tag'/>
    <var-decl name='type_apus_feed_doubt' type-id='type-id-29' mangled-name='type_apus_feed_doubt' visibility='default' elf-symbol-id='type_apus_feed_doubt'/>
    <var-decl name='type_apus_feed_reach' type-id='type-id-31' mangled-name='type_apus_feed_reach' visibility='default' elf-symbol-id='type_apus_feed_reach'/>
    <var-decl name='type_apus_feed_lack' type-id='type-id-30' mangled-name='type_apus_feed_lack' visibility='default' elf-symbol-id='type_apus_feed_lack'/>
    <var-decl name='type_apus_kind' type-id='type-id-39' mangled-name='type_apus_kind' visibility='default' elf-symbol-id='type_apus_kind'/>
    <var-decl name='type_apus_extensibility' type-id='type-id-28' mangled-name='type_apus_extensibility' visibility='default' elf-symbol-id='type_apus_extensibility'/>
    <var-decl name='type_apus_member' type-id='type-id-151' mangled-name='type_apus_member' visibility='default' elf-symbol-id='type_apus_member'/>
    <var-decl name='type_apus_label' type-id='type-id-132' mangled-name='type_apus_label' visibility='default' elf-symbol-id='type_apus_label'/>
    <var-decl name='type_apus_op_code' type-id='type-id-45' mangled-name='type_apus_op_code' visibility='default' elf-symbol-id='type_apus_op_code'/>
    <var-decl name='type_apus_representation' type-id='type-id-52' mangled-name='type_apus_representation' visibility='default' elf-symbol-id='type_apus_representation'/>
    <var-decl name='type_apus_shape' type-id='type-id-197' mangled-name='type_apus_shape' visibility='default' elf-symbol-id='type_apus_shape'/>
    <var-decl name='type_apus_shape_extended' type-id='type-id-198' mangled-name='type_apus_shape_extended' visibility='default' elf-symbol-id='type_apus_shape_extended'/>
    <var-decl name='type_apus_blob' type-id='type-id-76' mangled-name='type_apus_blob' visibility='default' elf-symbol-id='type_apus_blob'/>
    <var-decl name='type_apus_change' type-id='type-id-22' mangled-name='type_apus_change' visibility='default' elf-symbol-id='type_apus_change'/>
    <function-type size-in-bits='64' id='type-id-341'>
      <parameter type-id='type-id-123'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-5'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-343'>
      <parameter type-id='type-id-383'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-5'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-345'>
      <parameter type-id='type-id-122'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-5'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-347'>
      <parameter type-id='type-id-474'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-5'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-349'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-77'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-5'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-351'>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-5'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-352'>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-77'/>
      <return type-id='type-id-5'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-500'>
      <parameter type-id='type-id-103'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-87'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-501'>
      <parameter type-id='type-id-103'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <parameter type-id='type-id-5'/>
      <return type-id='type-id-68'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-502'>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-374'/>
      <parameter type-id='type-id-545'/>
      <return type-id='type-id-68'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-230'>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-64'/>
      <parameter type-id='type-id-194'/>
      <parameter type-id='type-id-75'/>
      <return type-id='type-id-93'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-503'>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-87'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-504'>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-105'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-68'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-507'>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-88'/>
      <return type-id='type-id-93'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-511'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-357'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-512'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-385'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-513'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-396'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-514'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-398'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-515'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-400'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-516'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-429'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-517'>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-518'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-288'/>
      <parameter type-id='type-id-387'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-519'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-357'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-520'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-385'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-521'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-394'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-522'>
      <parameter type-id='type-id-339'/>
      <parameter type-id='type-id-400'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-523'>
      <parameter type-id='type-id-5'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-524'>
      <parameter type-id='type-id-359'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-525'>
      <parameter type-id='type-id-376'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-527'>
      <parameter type-id='type-id-378'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-529'>
      <parameter type-id='type-id-403'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-530'>
      <parameter type-id='type-id-431'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-532'>
      <parameter type-id='type-id-202'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-534'>
      <parameter type-id='type-id-476'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-536'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-538'>
      <parameter type-id='type-id-16'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-540'>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-541'>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-423'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-228'>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-43'/>
      <parameter type-id='type-id-16'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-542'>
      <parameter type-id='type-id-80'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-543'/>
    </function-type>
    <function-type size-in-bits='64' id='type-id-544'>
      <parameter type-id='type-id-372'/>
      <parameter type-id='type-id-80'/>
      <return type-id='type-id-80'/>
    </function-type>
  </abi-instr>
</abi-corpus>
