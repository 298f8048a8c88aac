# --- install.sh --record ---------------------------------------------------------------------------------------------
# Owns the lines that `rancher-gen deploy` sends.

# Lines on standard input: `cluster JSON`, `summary WORDS` and then `history JSON`, `rerun JOB`, `succeeded JOB VERSION`, `forget-data FOLDER`,
# `build IMAGE BUILD [REGISTRY-DIGEST]`, `backup-terms SERVICE TERMS`, `expect-switch`; after the steps `installed`; if they reached all nodes, `complete`,
# `keep-builds BUILDS` and `images NAMES`. The last line can be `unlock`. A first boot sends `expect FOLDER`.
write_records() {
    local key value summary=''
    while read -r key value; do
        case $key in
        cluster) write_cluster_record "$value" ;;
        summary) summary=$value ;;
        history) write_history "$value" "$summary" ;;
        expect) record_expected "$value" ;;
        expect-switch) expect_switch ;;
        forget-data) forget_identity "$value" ;;
        rerun) record_rerun "$value" ;;
        succeeded) adopt_success "${value%% *}" "${value#* }" ;;
        build) record_pin "$value" ;;
        backup-terms) record_terms "${value%% *}" "${value#* }" ;;
        installed)
            keep_record
            record_machine
            record_identities
            forget_restores
            forget_earlier_secrets
            forget_passwords_of_containers
            # An installation under this lock has kept them, except for those of the jobs that ran after it.
            if [[ ! -e $HERE.installed || -n $INSTALLED_JOBS ]] || ! has_running_builds; then keep_running_builds; fi
            # An installation that has failed leaves none, although its services can recover.
            if ! has_running_builds; then record_running_builds; fi
            ;;
        keep-builds) drop_builds "$value" ;;
        images) remove_old_images "$value" ;;
        complete) forget_unused_data ;;
        unlock) change_lock release_lock && report unlocked true ;;
        esac
    done
}
