# --- the plan for the files: SOURCE<tab>TARGET, a line each ----------------------------------------------------------
# Owns the comparison of this folder with the installed files.

goes() { # SOURCE TARGET
    if [ -f "$1" ]; then printf '%s\t%s\n' "$1" "$2"; fi
}

files() {
    local source name
    for source in "$HERE"/{compose*.yaml,backup.sh,backups/*/*,disk.sh,kubernetes.conf,start.*.sh,passwords/*/*,prepare.*.sh,secrets.env.example,iptables/*}; do
        goes "$source" "$ETC/${source#"$HERE"/}"
    done
    for source in "$HERE"/installer/{assets.sh,containers.sh,guard.sh,health.sh,job.sh,"$DEFINITIONS",{assets,guarded,networks}.list,second-ports/*}; do
        goes "$source" "$ETC/${source#"$HERE"/installer/}"
    done
    for name in $SETS; do
        source=$HERE/iptables/$name.ipset
        if [ -e "$source" ]; then continue; fi
        source=$HERE/../../cluster/iptables/$name.ipset
        [ -e "$source" ] || die "the set $name is neither in this folder nor in ../../cluster/iptables: copy that too, or render with --node $NODE"
        goes "$source" "$ETC/iptables/$name.ipset"
    done
    for source in "$HERE"/systemd/* "$HERE"/systemd/*.service.d/*; do
        name=${source#"$HERE"/systemd/}
        case $name in
        rancher-gen-firewall.service | rancher-gen-firewall@* | docker.service.d/*-firewall.conf)
            # Without the rules, the unit would fail and keep the engine from starting.
            if [ ! -e "$HERE/iptables/firewall.sh" ]; then continue; fi
            ;;
        esac
        goes "$source" "$UNITS/$name"
    done
    for name in server.conf agent.conf secrets.conf.example; do goes "$HERE/rancher/$name" "$RANCHER/$name"; done
    if [ -e "$HERE/installer/files.list" ]; then
        while IFS=$TAB read -r _ _ name; do goes "$HERE/$name" "$ETC/$name"; done <"$HERE/installer/files.list"
    fi
    process_files
    alert_files
    # After the files of the distribution, and before those of an administrator, who may have chosen a higher limit.
    goes "$HERE/sysctl.conf" /etc/sysctl.d/59-rancher-gen.conf
    # After 50unattended-upgrades, which the package brings.
    goes "$HERE/apt.conf" "$APT_SETTINGS"
    goes "$HERE/needrestart.conf" /etc/needrestart/conf.d/rancher-gen.conf
    # It tells people at their login that the firewall waits for them.
    goes "$HERE/installer/profile.d/rancher-gen.sh" /etc/profile.d/rancher-gen.sh
    if [ -e "$HERE/docker/daemon.json" ]; then engine_settings || exit 1; fi
}

# The engine's file can also say where its containers and volumes are, so a file that somebody else wrote stays as it is.
engine_settings() {
    local refusal
    if [ -e "$ROOT$DAEMON" ] && ! ours "$DAEMON" &&
        tr -d '[:space:]' <"$ROOT$DAEMON" | grep -q '"allow-direct-routing":true'; then
        return
    fi
    # Docker does not start with a setting that it does not know.
    if live && ! refusal=$(dockerd --validate --config-file "$HERE/docker/daemon.json" 2>&1); then
        say "  leave out $DAEMON, because Docker would not start with it: $refusal" >&2
        say "  no other host reaches containers at their own addresses: update Docker to 28.2 or later, then run this again" >&2
    elif [ ! -e "$ROOT$DAEMON" ] || ours "$DAEMON"; then
        goes "$HERE/docker/daemon.json" "$DAEMON"
    else
        die "$DAEMON lacks a setting without which no other host reaches containers at their own addresses: add \"allow-direct-routing\": true there, then: systemctl restart docker"
    fi
}

# Succeeds if a file has the mode and owner that it should have.
has_mode() { # TARGET "MODE UID:GID" of the file
    local owner=${OWNERS_OF["${1#"$ETC"/}"]-}
    mode_of "$1"
    [ "${2% *}" = "$FILE_MODE" ] && { [[ -z $owner || ${2#* } == "$owner" ]] || [ "${2#* }" = "$(numeric_owner "$owner")" ]; }
}

PUT=()     # SOURCE<tab>TARGET of files that are new or differ
DROP=()    # targets that an earlier run installed and this folder does not have
KEEP=()    # targets that somebody else made or edited
NEW=()     # the list of files that will be installed
FOLDERS=() # folders that will be made

# Set if a file of the firewall changes in more than its comments.
NEW_RULES=''

without_comments() { # FILE
    sed -E '/^[[:space:]]*#/d; /^-A /s/ -m comment --comment "([^"\\]|\\.)*"//' "$1"
}

differs_in_comments_only() { # SOURCE TARGET
    [ -e "$ROOT$2" ] && [ "$(without_comments "$1")" = "$(without_comments "$ROOT$2")" ]
}

note_folders_of() { # TARGET
    local folder=${1%/*}
    while [ ! -d "$ROOT$folder/" ]; do
        FOLDERS+=("folder  $folder")
        folder=${folder%/*}
    done
}

is_planned() { # TARGET
    local IFS=$'\n'
    # Without the quotes, Bash 4.2 joins the lines with spaces.
    [[ "${NEW[*]}$IFS" == *"  $1$IFS"* ]]
}

plan() {
    local all source target sum paths
    local -A sums=() modes=()
    PUT=() DROP=() KEEP=() NEW=() FOLDERS=()
    if live; then
        load_secrets
        fill_process_files
        gate_new_config
    fi
    all=$(files) || exit 1
    [ -n "$all" ] || die "there is nothing here to install"
    # One process reads all files. It escapes unusual names, so `digest` reads those again.
    mapfile -t paths <<<"${all//$TAB/$'\n'$ROOT}"
    while IFS= read -r sum; do sums[${sum:66}]=${sum:0:64}; done 2>/dev/null < <(sha256sum -- "${paths[@]}") # never empty
    while IFS=$TAB read -r sum target; do modes[$target]=$sum; done 2>/dev/null < <(stat --printf '%a %u:%g\t%n\n' -- "${paths[@]}") # never empty
    while IFS=$TAB read -r source target; do
        sum=${sums[$source]-$(digest "$source")}
        NEW+=("$sum  $target")
        note_folders_of "$target"
        if [ -e "$ROOT$target" ]; then
            if [ "$sum" = "${sums[$ROOT$target]-$(digest "$ROOT$target")}" ]; then
                if has_mode "$target" "${modes[$ROOT$target]-}"; then continue; fi
            elif ! ours "$target" "${sums[$ROOT$target]-}" && ! is_package_default "$target"; then
                KEEP+=("$target")
            fi
        fi
        case $target in
        "$ETC"/iptables/*) differs_in_comments_only "$source" "$target" || NEW_RULES=yes ;;
        "$ETC"/compose*.yaml)
            # A newer file restarts supervised containers, so new comments wait for the next change.
            if [ -e "$ROOT$target" ] && has_same_definitions "$source" "$ROOT$target" && ours "$target" "${sums[$ROOT$target]-}" && has_mode "$target" "${modes[$ROOT$target]-}"; then
                NEW[${#NEW[@]} - 1]="$(digest "$ROOT$target")  $target"
                continue
            fi
            ;;
        esac
        PUT+=("$source$TAB$target")
    done <<<"$all"
    note_folders_of "$STATE"
    plan_removals
    find_planned_units
    if [ -n "${KEEP[*]-}" ] && refuses edited-files; then
        echo "install.sh: these files were edited, or existed before, and nothing was changed:" >&2
        printf '  %s\n' "${KEEP[@]}" >&2 # never empty
        if has_empty_list; then echo "the list of installed files in $STATE is empty: a full disk did that to earlier versions. So most of them may have no edit" >&2; fi
        die "look at them, then run it again with --accept edited-files to replace them"
    fi
    if dropped "$FIREWALL" && refuses firewall-removal; then
        die "this folder has no firewall, and the installed one would go; --accept firewall-removal removes it"
    fi
}

plan_removals() {
    local target unplanned=()
    read_list
    for target in ${LISTED[@]+"${LISTED[@]}"}; do is_planned "$target" || unplanned+=("$target"); done
    if [ -z "${unplanned[*]-}" ]; then return; fi
    while IFS= read -r target; do
        if [ ! -e "$ROOT$target" ]; then
            if has_original "$target"; then DROP+=("$target"); fi
            continue
        fi
        if [ "$target" = "$DAEMON" ] && ! ours "$target"; then continue; fi
        DROP+=("$target")
        # Any other file of the firewall goes with a change of firewall.conf, and is still there when the new rules are confirmed.
        if [ "$target" = "$FIREWALL" ]; then NEW_RULES=yes; fi
        ours "$target" || KEEP+=("$target")
    done < <(printf '%s\n' "${unplanned[@]}" | sort -u) # never empty
}

dropped() { # TARGET
    local IFS=$'\n'
    has_line "${DROP[*]-}" "$1"
}

changed() { [ -n "${PUT[*]-}" ] || [ -n "${DROP[*]-}" ] || [ -n "$INTERRUPTED" ]; }

show_differences() {
    local line target
    for line in ${PUT[@]+"${PUT[@]}"}; do
        target=${line#*"$TAB"}
        if has_secret "$target"; then
            say "$target changes. It is not shown, because it contains a secret"
        elif [[ $target == *.rancher-gen-folder ]]; then
            say "the folder ${target%.*} changes"
        else
            diff -uN --label "$target (installed)" --label "$target (new)" "$ROOT$target" "${line%%"$TAB"*}"
        fi
    done
}

process_files() { # SOURCE<tab>TARGET, a line each
    local name path templates
    for name in $PROCESSES; do
        find_process_setting "$HERE" "$name" template
        templates=$PROCESS_SETTING
        for path in settings environment; do goes "$HERE/processes/$name/$path" "$ETC/processes/$name/$path"; done
        for path in "$HERE/processes/$name"/members/*; do goes "$path" "$ETC${path#"$HERE"}"; done
        find_process_setting "$HERE" "$name" variable
        for path in $PROCESS_SETTING; do
            goes "$HERE/processes/$name/variables/$path" "$ETC/processes/$name/variables/$path"
        done
        while IFS=$TAB read -r _ _ path; do
            if [ -d "$ROOT$path" ]; then die "$path is a folder here, so it cannot be a file of $name"; fi
            if has_line "$templates" "$path"; then
                # --diff compares the template in place of the file.
                goes "$HERE/processes/$name/files$path" "$ETC/processes/$name/files$path"
                if live; then goes "$FILLED_FILES$path" "$path"; fi
            elif [ -n "$FILLED_FILES" ] && [ -e "$FILLED_FILES$path" ]; then
                goes "$FILLED_FILES$path" "$path"
            else
                goes "$HERE/processes/$name/files$path" "$path"
            fi
        done < <(process_setting "$HERE" "$name" file)
    done
}

# The watcher has its own copy of this script, because the kept folder can be of another version.
alert_files() {
    local source
    if [ ! -d "$HERE/alerts" ]; then return; fi
    for source in "$HERE"/alerts/* "$HERE/install.sh"; do goes "$source" "$ETC/alerts/${source##*/}"; done
}

# Reports how this folder differs from the installed one. A program finds the changed containers in the installed compose files.
report_differences() {
    local line target
    for line in ${PUT[@]+"${PUT[@]}"}; do
        target=${line#*"$TAB"}
        report_text put "$target"
        if [[ $ACTION == inspect && $target == "$ETC"/compose*.yaml && -e $target ]]; then
            report_row compose-files "${target##*/}" "$(<"$target")"
        fi
    done
    for target in ${DROP[@]+"${DROP[@]}"}; do report_text remove "$target"; done
}

# Takes the files of the services that still wait out of the plan. A dry run shows the changes that follow the jobs.
hold_waiting() {
    local name waiting=''
    if [ -n "$DRY" ]; then return; fi
    if has_waits; then waiting=$(open_waits | cut -d' ' -f1); fi
    if expects_data; then waiting+=" $(waits_for_data | cut -f1)"; fi
    for name in $waiting $KEPT; do
        if ! is_held "$name" && [ "$(job_field "$name" 3)" != once ]; then HELD+=${HELD:+ }$name; fi
    done
    leave_out_held
}

leave_out_held() {
    local line put=() drop=() new=()
    if [ -z "$HELD" ]; then return; fi
    for line in ${PUT[@]+"${PUT[@]}"}; do is_of_held "${line#*"$TAB"}" || put+=("$line"); done
    for line in ${DROP[@]+"${DROP[@]}"}; do is_of_held "$line" || drop+=("$line"); done
    for line in "${NEW[@]}"; do is_of_held "${line:66}" || new+=("$line"); done # never empty
    while IFS= read -r line; do
        if is_of_held "${line:66}"; then new+=("$line"); fi
    done < <(list_lines | grep -v '^folder ')
    PUT=(${put[@]+"${put[@]}"}) DROP=(${drop[@]+"${drop[@]}"}) NEW=("${new[@]}") # never empty
    find_planned_units
}

# The names of the units of this folder that are installed.
PLANNED_UNITS=''

find_planned_units() {
    local target of_processes=''
    PLANNED_UNITS=''
    if [ -n "$PROCESSES" ]; then of_processes=$(process_targets); fi
    for target in "${NEW[@]##*  }"; do # never empty
        if [[ ${target%/*} == "$UNITS" ]] && ! has_line "$of_processes" "$target"; then PLANNED_UNITS+=" ${target##*/}"; fi
    done
}

# A deployment saves this time if no unit changes.
reloads_units() { [ -z "$HOLDER" ] || [ -n "$INTERRUPTED" ] || [[ "${PUT[*]-} ${DROP[*]-}" == *"$UNITS"/* ]]; }
