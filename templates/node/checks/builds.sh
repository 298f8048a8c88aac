# --- the promise about the version -----------------------------------------------------------------------------------
# Owns the check of the running builds. A boot starts whatever a tag names by then.

check_builds() {
    local name id build version command
    if [ ! -e "$ETC/guard.sh" ]; then
        report_row problems record - "an earlier release has installed it, so its builds are not recorded, and nothing guards its firewall and its data. To change that: $(command_to_install_again)"
    fi
    if ! has_running_builds || docker_is_stopped || ! can_ask_docker; then return; fi
    while read -r name id build; do
        if ! facts_of "$name" || [ "${FACT[image_id]}" = "$id" ]; then continue; fi
        # A build can have several ids.
        read_images "${FACT[image_id]}"
        if [ "${BUILD_OF[${FACT[image_id]}]-}" = "$build" ]; then continue; fi
        # After a deployment that failed or skipped a node, a rollback would take all nodes back.
        if version=$(last_deployment version); then command=$(operator_command rollback "--to $version"); else command=$(command_to_install_again); fi
        broken_promise version "$name" "$name runs another build of ${FACT[image]} than the deployed ${build:0:12}. Its clients get a version that no deployment has checked" \
            'To bring the nodes to one known version' "$command" repairs
    done < <(running_builds)
}
