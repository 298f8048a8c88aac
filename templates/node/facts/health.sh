# --- health ----------------------------------------------------------------------------------------------------------
# Owns the judgement of one service, and its report.

# A container counts as started when it has run so many seconds: one that crashes at start is started again at once.
STEADY=5
# The reason why the service that was checked last is not healthy.
WHY=''
# `no` if that service refuses writes because it cannot save, and `unknown` if it has not answered that question in time.
SAVES=''

# Succeeds if a container may end. Containers that a unit supervises have the policy `no` too, and one with a health check is a server.
is_task() { # CONTAINER POLICY, with its FACT
    [[ $2 == on-failure || $2 == no && -z $(supervisor_of "$1") ]] || return
    if [ -e "$ETC/health.sh" ]; then RANCHER_GEN_PID=0 bash "$ETC/health.sh" "$1" >/dev/null 2>&1 || [ "$?" = 2 ]; fi
}

# Succeeds if a container runs and its health check succeeds. WHY says what is wrong.
is_well() { # CONTAINER
    look_at "$1" || docker_cannot_tell
    looked_well "$1"
}

# Like `is_well`, with the state that `look_at` has read.
looked_well() { # CONTAINER
    local running restarting code policy IS_CHECKED=''
    if is_process "$1"; then
        process_is_well "$1"
        return
    fi
    if ! has_looked_at "$1" && ! look_at "$1"; then
        WHY='Docker does not answer'
        return 1
    fi
    if ! facts_of "$1"; then
        if command -v docker >/dev/null; then WHY='it was not created'; else WHY='Docker is not installed'; fi
        return 1
    fi
    running=${FACT[running]} restarting=${FACT[restarting]} code=${FACT[code]} policy=${FACT[policy]}
    # While Docker waits to start it again, it also counts as running.
    if [ "$restarting" = true ]; then running=false policy=again; fi
    if [ "$running" = true ] && is_older "${FACT[started]}" "$STEADY"; then
        health_of "$1" && container_outlasts_crashes "$1"
        return
    fi
    # `rancher-gen deploy` checks a replica again before it stops the next one, so a passed health check is enough for it.
    if [[ $running/${FACT[restarts]} == true/0 && (-n $HOLDER || $ACTION == status || $ACTION == inspect) ]]; then
        health_of "$1" || return
        if [ -n "$IS_CHECKED" ]; then return; fi
    fi
    if [[ $running/${FACT[started]} == false/0001-* && -z ${FACT[error]} ]]; then
        WHY='it was not started'
        return 1
    fi
    if [ "$running" = false ] && was_stopped_for_copy "${FACT[id]}"; then
        WHY='it was stopped for a copy of its data'
        return 1
    fi
    if [ "$running/$code" = false/0 ] && is_task "$1" "$policy"; then return 0; fi
    if [ "$running" = true ]; then
        # The reason why it ended before is worth more.
        case $WHY in "it ended"*) ;; *) WHY="it runs for less than $STEADY s" ;; esac
    else
        WHY="it ended with exit code $code"
        if [ "$restarting" = true ]; then WHY="$WHY, and Docker starts it again and again"; fi
        if [ "${FACT[out_of_memory]}" = true ]; then WHY="$WHY, because the host or its limit had no more memory"; fi
        if [ -n "${FACT[error]}" ]; then WHY="$WHY: $(printf %s "${FACT[error]}" | without_secrets)"; fi
    fi
    return 1
}

health_of() { # CONTAINER: sets IS_CHECKED if it has a health check
    local told code status='' pid=$$ timed_out=3
    if ! is_process "$1"; then pid=${FACT[pid]} status=${FACT[health]}; fi
    if [ -e "$ETC/health.sh" ]; then
        told=$(RANCHER_GEN_PID=$pid RANCHER_GEN_TIMEOUT_CODE=$timed_out exec bash "$ETC/health.sh" "$1" 2>&1)
        code=$? SAVES=''
        if has_line "$told" 'saves: no'; then SAVES=no; elif has_line "$told" 'saves: unknown'; then SAVES=unknown; fi
        case $code in
        0) IS_CHECKED=yes && return 0 ;;
        # The topology has no check for it; its image can have one.
        2) ;;
        *)
            if [ "$code" = "$timed_out" ]; then IS_BUSY=yes; fi
            # health.sh says: unhealthy: web (port 80 refuses connections)
            WHY="its health check fails: $(printf '%s\n' "$told" | tail -n1 | sed 's/^unhealthy: [^ ]* (\(.*\))$/\1/' | without_secrets)"
            return 1
            ;;
        esac
    fi
    IS_CHECKED=$status
    case $status in starting | unhealthy) ;; *) return 0 ;; esac
    told=$(run_check_of_image "$1") && return
    WHY="its health check fails${told:+: $(printf '%s\n' "$told" | tail -n1 | without_secrets)}"
    return 1
}

# A client can crash while a deployment replaces its server. It is healthy if it does not crash again. WHY stays otherwise.
wait_until_settled() { # NAME
    local reason=$WHY
    if ! is_settling "$reason"; then return; fi
    announce_wait "$1: $reason"
    while [ "${WHY%%,*}" = "${reason%%,*}" ]; do
        sleep 2
        if is_well "$1"; then WHY=''; fi
    done
}

# After a few failed starts, as with a full disk, systemd gives Docker up.
docker_can_be_started() {
    [ "$DOCKER_STATE" != answers ] && command -v docker >/dev/null && ! is_rebooting && unit_has_state docker.service 'inactive|failed'
}

# Checks the installed services. Programs read the lines `healthy: CONTAINER` and `not healthy: CONTAINER: REASON`.
# Before a program decides on an update, a service that has just started gets a few seconds.
report_health() {
    local name names failed='' stopped='' pauses=2
    if [ -z "$WITH_RESULT" ] || [[ $ACTION == status || $ACTION == maintain ]]; then pauses=0; fi
    if has_engine && docker_is_stopped; then stopped=yes; fi
    names="$INSTALLED_PROCESSES $PRESENT_CONTAINERS"
    # shellcheck disable=SC2086
    if [ -z "$stopped" ] && [[ $ACTION == health || $ACTION == maintain ]]; then recall_running_containers $PRESENT_CONTAINERS || look_at $names; fi
    find_installed_servers
    for name in $SERVERS; do
        WHY='' SAVES=''
        if is_rebooting; then
            WHY='its node is about to reboot'
        elif [ -n "$stopped" ] && ! is_process "$name"; then
            WHY='Docker is stopped. To start it: systemctl start docker'
            if missing_mount_of_docker >/dev/null; then WHY='Docker waits for its disk'; fi
        else
            # shellcheck disable=SC2086
            until looked_well "$name" && WHY='' || [ "$pauses" = 0 ]; do pauses=$((pauses - 1)) && sleep 3 && look_at $names; done
            if [ "$ACTION" = health ] && [ -n "$HOLDER" ]; then wait_until_settled "$name"; fi
            if [ -n "$SAVES" ]; then report_text unsaved "$name"; fi
            if [ -z "$WHY" ]; then
                say "healthy: $name"
                report_item health "[\"$name\",null]"
                continue
            fi
            if waits_for_guard "$name" && [ "$DOCKER_STATE" != silent ]; then WHY='it waits for its data, and starts within 20 s of its return'; fi
        fi
        say "not healthy: $name: $WHY"
        report_row health "$name" "$WHY"
        # A restart is the usual answer to a failed health check.
        if [ "$SAVES" = no ]; then WHY='it cannot save, and a restart would lose its latest writes'; fi
        service_problem "$name" "$WHY"
        if [ "$ACTION" = status ] && ! is_process "$name"; then advise_on_container "$name"; fi
        if [ "$ACTION" = inspect ] && was_stopped_by_hand "$name"; then report_text stopped-by-hand "$name"; fi
        failed=yes
    done
    report_held_back && [ -z "$failed" ]
}

advise_on_container() { # NAME, with the WHY of its health
    if docker_can_be_started; then
        advise_on service "$1" 'To start Docker and the containers, run there' \
            "systemctl reset-failed docker.service docker.socket; systemctl start docker rancher-gen-$INSTALLED_MODE.target" repairs
    elif [[ $WHY == *"$FORMER_VOLUME_PATH"* ]] && needs_new_container "$1"; then
        advise_on service "$1" 'To create its container again, with the same volumes' "$(command_to_install_again)" repairs
    elif [ "$WHY" = 'it was not created' ] || was_stopped_by_hand "$1"; then
        advise_on service "$1" 'To start it' "$(command_to_install_again)" repairs
    fi
}

# After a crash, Docker would start such a container again.
was_stopped_by_hand() { # NAME, with the WHY of its health
    if is_process "$1"; then
        [[ $WHY == *' is inactive' ]]
        return
    fi
    [[ $WHY =~ ^it\ ended\ with\ exit\ code\ [0-9]+$ ]] && facts_of "$1" && [[ ${FACT[policy]} == always || ${FACT[policy]} == unless-stopped ]]
}

# Docker 20.10 stores the path of a volume in the container. After a move of Docker's folder, each start fails once that path is gone.
FORMER_VOLUME_PATH='error evaluating symlinks from mount source'

# A new container would lack the anonymous volumes of the old one.
needs_new_container() { # CONTAINER
    facts_of "$1" && [[ ${FACT[running]} == false && ${FACT[error]} == *"$FORMER_VOLUME_PATH"*/_data* && -z $(anonymous_volumes "$1") ]]
}

# Succeeds if a process runs and its health check succeeds. WHY says what is wrong.
process_is_well() { # PROCESS
    local unit key value why
    local -A is=([ActiveState]=unknown [SubState]=unknown [Job]='')
    find_process_setting "$ETC" "$1" unit
    unit=$PROCESS_SETTING
    if ! try_systemd show "$unit" -p ActiveState -p SubState -p Job -p Result -p ExecMainStatus -p ActiveEnterTimestamp -p NRestarts; then
        WHY='systemd does not answer'
        return 1
    fi
    while IFS='=' read -r key value; do is[${key:-none}]=$value; done <<<"$ANSWER"
    case ${is[ActiveState]}/${is[SubState]}/${is[Job]#0} in
    active/*/)
        if is_older "${is[ActiveEnterTimestamp]}" "$STEADY"; then
            # Kubernetes ends and starts again until the cluster accepts it.
            if [ "$1" = "$KUBERNETES" ]; then
                kubernetes_is_well
            else
                health_of "$1" && outlasts_crashes "${is[NRestarts]:-0}" "${is[ActiveEnterTimestamp]}" previous_run_of_unit "$unit"
            fi
            return
        fi
        why="it runs for less than $STEADY s"
        ;;
    failed/*/ | */auto-restart*)
        if [ "$1" = "$KUBERNETES" ]; then why_it_retries "$unit"; else WHY="it ended with status ${is[ExecMainStatus]} (${is[Result]})"; fi
        return 1
        ;;
    inactive/*/) WHY="it ended, or was never started: $unit is inactive" && return 1 ;;
    activating/*) why='it has not reported that it is ready' ;;
    inactive/* | failed/*) why='it waits for the units that start before it' ;;
    *) why="$unit is changing its state: ${is[ActiveState]}" ;;
    esac
    # The reason why it ended before is worth more.
    case $WHY in "it ended"* | "it stops and tries"*) ;; *) WHY=$why ;; esac
    return 1
}

why_held_back() { # SERVICE
    local remedy='Restore the data and deploy'
    if [ -e "$HERE/backups/$1" ] || [ -e "$ETC/backups/$1" ]; then remedy="Run \`$(operator_command restore "$1")\`"; fi
    echo "it is held back, because this machine lacks the data of $1. $remedy, or start without it: $(operator_command deploy "--leave $1")"
}

# Fails if a service is held back.
report_held_back() {
    local name service
    if ! holds_back; then return 0; fi
    while IFS=$TAB read -r name service; do
        say "not healthy: $name: $(why_held_back "$service")"
        report_row health "$name" "$(why_held_back "$service")"
        service_problem "$name" "$(why_held_back "$service")"
    done < <(held_back)
    return 1
}

health_all() {
    if ! live; then die "--health is for the running host, without --root"; fi
    if [ -n "$KUBERNETES" ]; then report_kubernetes; fi
    if ! is_installed; then
        say "$NODE: nothing is installed here"
        exit 3
    fi
    report installed true
    report_health || exit 1
    say "$NODE: all $KIND are healthy"
}
