#!/bin/bash
# Installs this node. Rendered by rancher-gen, the same on every node; node.conf says which.
#
#   install.sh                   install the files, load the firewall, change the services, wait until they are healthy;
#                                if the firewall changes, everything else waits until you confirm that you can still connect
#   install.sh --confirm         keep the firewall, and make the changes that wait for it
#   install.sh --restart         restart the containers whose configuration files have changed, one after the other
#   install.sh --pull            install Docker and packages where they are needed, and pull the images; no service changes
#   install.sh --open            let the installed firewall also allow what the rules of this folder allow
#   install.sh --health          check the installed services once, and change nothing; exits 0 if all are healthy, 1 if one is not, 3
#                                if nothing is installed
#   install.sh --problems        list the problems that `rancher-gen status` and the alerts report, with tabs between the fields
#   install.sh --test-alert      on a reporter of alerts, send a test message
#   install.sh --data            list the stored data: `used` or `left`, the service and the folder, with tabs between
#   install.sh --job JOB         only run a job of this folder, unless its version has succeeded; install.sh does that first anyway
#   install.sh --run JOB         run an installed job now, and wait for its end
#   install.sh --stand-in NAME   start this folder's version of a container beside it, to serve until the next installation has ended
#   install.sh --uninstall       stop the services of this node and remove the installed files; the data, the firewall and the
#                                automatic updates stay
#   install.sh --hand-back       uninstall, and start the containers again that `takes-over` has stopped
#
#   --dry-run                    print what would be done, and do nothing
#   --diff                       also print the lines that change in the installed files, except in files with secrets
#   --secrets FILE               put the NAME=VALUE lines of FILE into secrets.env when the services change
#   --mode managed|static        which of the node's modes is enabled; by default the enabled one, or managed
#   --way-back SECONDS           how long the firewall waits for the confirmation before the old one returns; default 120
#   --no-way-back                keep the firewall at once, for a run that nobody watches
#   --succeeded JOB              this folder's version of a job has succeeded on its other nodes; can be repeated
#   --hold                       run no job, and leave the services that wait for one as they are, except for jobs of --succeeded
#   --skip-jobs                  run no job, and wait for none: to go back to an earlier version
#   --leave SERVICE              start a service whose data is gone, has moved to another node, or is an incomplete copy; can be repeated
#   --accept ID                  go on despite one kind of refusal; can be repeated:
#       edited-files             installed files that were edited on a node are replaced
#       firewall-removal         a node loses its firewall
#       other-authority          running members do not trust a new certificate
#       ufw                      ufw can drop the packets of Kubernetes
#       shared-data              another container writes to the same data
#       take-over-data           a take-over leaves data behind, or starts a service without it
#       removed-containers       the node is handed back although old containers are gone
#       other-token              a token of Kubernetes is installed that the cluster does not have
#       stopped-server           a server of Kubernetes starts that was stopped for a restore
#       missing-mount            a read-only mount is missing, and becomes an empty folder
#       port-in-use              another program holds a port that a service needs
#       leased-address           flannel can take the virtual address of Kubernetes
#       backup-differs           restored data differs from the facts of its dump
#       failed-statements        a restore leaves out the statements of a dump that fail
#       backup-password          the nodes get a password that does not open the backups
#       backup-login             the nodes get a key that does not open the storage of the backups
#       shared-backups           another cluster can no longer open the backups
#       database-password        clients get a password that their database may not have
#       undeclared-traffic       recorded connections of containers are blocked
#   --force                      accept all of the above up to stopped-server
#   --any-host                   do not check that this is the right host
#   --root DIR                   install the files below DIR, enable the units there and start nothing: for images
#
# On a node of Kubernetes:
#   --found                      start a new, empty cluster on this server; without it, a node only joins
#   --restore SNAPSHOT           make this server the only member, with the state of a snapshot; stop all servers first
#   --rejoin                     set this server's data aside, and join the restored cluster
#   --no-wait                    do not wait until the node has joined
#   --kubernetes ACTION          restart, rotate-certificates or leave; on a server also snapshot, charts, kubeconfig, rotate-token,
#                                stop, and drain=NODE, uncordon=NODE, forget=NODE or forget-password=NODE
#
# For `rancher-gen deploy`, the playbook and update.py:
#   --result                      end with the line `result {JSON}`
#   --progress                    print a line `progress ID [NAME]` when the node turns to other work
#   --then                        between two actions of the same kind: run the second one if the first has succeeded
#   --twice NAME                  with `--beside start`, make this stand-in a temporary one; can be repeated
#   --holder TEXT [--lease S]     with --status and --inspect, take the lock of a deployment for S seconds; with other actions, renew it
#   --planning                    with --holder, say that no step runs yet, so that no alert is muted
#   --copy ID                     with --received and --moved, name the copy, so that the records of both nodes can be matched
#   --earlier SECRET              take its value from before an unfinished deployment; can be repeated
#   --keep SERVICE                leave a service as it is, even if this folder lacks it; can be repeated
#   --reboot-need                 also report whether the node needs a reboot
#   --restoring                   accept an earlier version and token of Kubernetes, for a restore
#   --status                     report health, data and records
#   --inspect                    report the same, and the changes of a dry run
#   --records                    report only the machine, its history and its recorded versions
#   --lock                       only renew the lock
#   --unlock                     release the lock
#   --take-lock                  take the lock from another deployment, which then changes nothing more
#   --send FOLDER                stop the users of a folder or volume, and print it as a tar archive
#   --resume                     start these users again
#   --receive FOLDER             unpack a tar archive from standard input
#   --checksum FOLDER            print a digest of the contents, to compare a copy with its original
#   --received SERVICE FOLDER    record a complete copy on the new node
#   --moved SERVICE FOLDER       record it on the old node, where the service stays stopped
#   --add-gates                  let HAProxy also apply the restrictions on standard input, until --remove-gates
#   --remove-gates               leave HAProxy with the rules of the installed version alone
#   --drain ADDRESS SECONDS      send no new clients from this node's HAProxy to a target, and wait for its sessions; commas separate
#                                several addresses
#   --undrain ADDRESS SECONDS    return the target, and wait for its health check
#   --beside STEPS NAMES         `start` stand-ins that the next installation keeps, `observe` them, let them `serve`, `confirm` that
#                                they bear their first clients, or `withdraw` them; both lists have commas
#   --follow SWITCHES            send the requests of this node's HAProxy to such stand-ins: ADDRESS:OLD-PORT:NEW-PORT, with commas
#   --mesh ACTION                report the public `key`, `join` the members on standard input, `await=NAME,NAME` their handshakes,
#                                `revert` a new port or endpoint, or `leave` the mesh
#   --visit REQUESTS             print the HTTP status for each line: ADDRESS PORT SCHEME HOST PATH
#   --acme ACTION                run export-key, import-key or order of /etc/haproxy/acme.sh
#   --backup WORDS               a step of `rancher-gen restore`, as one argument: list, search, aside, spans, locales, room, receive,
#                                freeze, halt, renew, begin or end SERVICE; stage, copy, replace, exchange or load SERVICE CHOICE;
#                                stop or resume NAMES
#   --members WORDS              a change of members, as one argument: add, promote or remove SERVICE MEMBER ADDRESS; stop, reset or
#                                join SERVICE; export-key or import-key
#   --database WORDS             a change of a member of a database, as one argument: lead or renew SERVICE; found SERVICE STORE; copy
#                                SERVICE CHOICE
#   --passwords WORK             `change` them in the running containers, `add` a new one to the backups, or `retire` the former ones
#                                there
#   --await-servers JOB          wait until the servers on this node accept the connections of a job
#   --compose-file NAME          report the installed compose file of a container or job
#   --one-off NAME               write a script that runs one command in a new container of it, with the definition in this folder
#   --fetch IMAGE                pull and keep the registry's build of a tag, and leave the tag of this node where it is
#   --layers                     install Docker if it is missing, and report the layers of all images
#   --save BUILD                 print a build as an archive
#   --load IMAGE BUILD           read such an archive, and keep it if it is that build
#   --maintain WORK              mark the node as `due` for a reboot, await its `jobs`, `upgrade` the system, `reboot=SECONDS`, check
#                                that it is `rebooting`, `restart=NAME,NAME`, `look` at the health once, or `wait` for it
#   --logins WORK                `restrict` sshd to keys for two minutes, `confirm` that from a new connection, or `revert` it
#   --restore-files NAMES        give containers the configuration files of the last healthy folder again, unless they have proven the
#                                new ones
#   --erase-secrets NAMES        after --uninstall, erase these secrets, and the keys of certificates
#   --record                     store the records on standard input
#   --revert                     bring back the earlier firewall instead of confirming the new one
#
# It can be run again at any time: it changes only what differs, and finishes what an interrupted run left.
# Exits 0 when the services run and are healthy, or wait for --confirm or for a new quorum; 1 when something failed; 2 on wrong use.
#
# The parts below are in layers, and each calls only its own layer and the ones before it. Each starts with what it owns.
# shellcheck disable=SC2153
set -u

# --- settings -----------------------------------------------------------------------------------------------------
# Owns the paths on the node, and the values that the files of this folder set. They do not change after `read_settings`.

ETC=/etc/rancher-gen
UNITS=/etc/systemd/system
STATE=/var/lib/rancher-gen
RANCHER=/var/lib/rancher/etc
FIREWALL=$ETC/iptables/firewall.sh
SECRETS_FILE=$ETC/secrets.env
DAEMON=/etc/docker/daemon.json
NETWORK=rancher-gen-network@services.service
TAB=$'\t'

# From node.conf and firewall.conf.
NODE='' ADDRESSES='' MODES='' ENVIRONMENT='' SETS='' PROCESSES='' COMPOSE='' STARTED='' CONTAINERS=() CLIENTS=() ACTIVE=() SECRETS=() PATIENCE=60
BUILT='' ENGINE='' ENGINE_REPOSITORY='' ENGINE_PACKAGES=() KERNEL_MODULES='' SELINUX_BOOLEANS='' TAKES_OVER='' NAMES=() PORTS=() MOUNTS=() NETWORKS=()
# With a mesh, ADDRESSES is the address in the tunnel, and this one tells the machine from others.
MACHINE_ADDRESS=''
# Set if administrators come over SSH, and so can prove that a key is enough.
ALLOWS_ONLY_KEYS=''
CONTAINER_FIREWALL_MODE='' ASSUMES_CONTAINER_FIREWALL=''
# From kubernetes.conf. KUBERNETES is the name of its host process.
KUBERNETES='' K8S_PROGRAM='' K8S_ROLE='' K8S_VERSION='' K8S_JOIN='' K8S_API='' K8S_ETCD='' K8S_CIS='' K8S_AIR_GAP='' K8S_REGISTRY=''
K8S_CNI='' K8S_IDENTITY='' K8S_PEERS='' K8S_ENTRANCES='' K8S_FIXED=() K8S_CHECKSUMS=()
# By the path of a configuration file: its own mode and owner.
declare -A MODES_OF=() OWNERS_OF=()

HERE=${BASH_SOURCE[0]%/*}
if [[ $HERE != /* || $HERE =~ /(\.|/|$) ]]; then HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd) || exit 1; fi
# The folder of --root, or nothing on the running host.
ROOT=''

live() { [ -z "$ROOT" ]; }

has_engine() { [ "$ENGINE" != none ]; }

# The separator of fields. Unlike a tab, it keeps empty fields, and no path has it.
US=$'\037'

# --- questions without an answer -------------------------------------------------------------------------------------
# Owns the rule that a failed question counts neither as yes nor as no.
#
# Most questions run in a subshell, whose exit its caller can miss. So the reason goes into a pipe that all subshells share.
# While the pipe has a line, the program changes nothing, and cannot end with success.

exec {DOUBTS}<> <(:)

has_doubts() { read -rt 0 -u "$DOUBTS"; }

# Ends this shell. The pipe gets only the first reason, so it never fills up.
cannot_tell() { # REASON
    local reason=${1//$'\n'/ }
    has_doubts || printf '%s\n' "${reason:0:600}" >&"$DOUBTS"
    exit 1
}

stop_in_doubt() { if has_doubts; then exit 1; fi; }

# For the end of a program. It prints the reason and sets DOUBT, and fails if there is none.
explain_doubt() { # PROGRAM
    has_doubts && IFS= read -ru "$DOUBTS" DOUBT && echo "$1: $DOUBT" >&2
}

# --- texts -----------------------------------------------------------------------------------------------------------
# Owns the search for a line, digests, and the comparison of times and versions.

has_line() { [[ -n $2 && $'\n'$1$'\n' == *$'\n'"$2"$'\n'* ]]; } # TEXT LINE

# For a short file, this is much faster than the start of grep.
file_has_line() { # FILE LINE
    local FILE_TEXT
    read_file "$1"
    has_line "$FILE_TEXT" "$2"
}

find_digest() { # FILE: sets DIGEST
    DIGEST=$(sha256sum -- "$1")
    # A backslash marks an unusual name.
    DIGEST=${DIGEST#\\} DIGEST=${DIGEST%% *}
}

digest() { find_digest "$1" && echo "$DIGEST"; } # FILE

# The texts are on no command line, because printf is part of the shell.
find_digest_of() { find_digest <(printf '%s\0' "$@"); } # TEXTS

digest_of() { find_digest_of "$@" && echo "$DIGEST"; } # TEXTS

# Sets EPOCH to the seconds since 1970. The forms of Docker and systemd are calculated, in years that begin in March and so end with the leap day.
to_epoch() { # TIME
    local time=$1 year month day hour minute second
    if [[ $time == ???\ [1-9]???-??-??\ ??:??:??\ UTC ]]; then time=${time:4:10}T${time:15:8}Z; fi
    if [[ $time != [1-9]???-??-??T??:??:??*Z ]]; then
        EPOCH=$(date -d "$1" +%s)
        return
    fi
    IFS=-T: read -r year month day hour minute second <<<"${time:0:19}"
    month=$(((10#$month + 9) % 12)) year=$((year - month / 10))
    day=$((365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + 10#$day - 719469))
    EPOCH=$((day * 86400 + 10#$hour * 3600 + 10#$minute * 60 + 10#$second))
}

to_utc() { # TIME: sets UTC_TIME to the date and the time of day
    # shellcheck disable=SC2034 # not every script with this part prints a time
    if [[ $1 == ????-??-??T??:??:??*Z ]]; then UTC_TIME="${1:0:10} ${1:11:8}"; else UTC_TIME=$(date -ud "$1" '+%F %T'); fi
}

is_older() { # TIME SECONDS
    local now
    printf -v now '%(%s)T' -1
    to_epoch "$1" && [ "$((now - EPOCH))" -ge "$2" ]
}

is_ahead() { # TIME
    local now
    printf -v now '%(%s)T' -1
    [ "$1" -gt "$((now + CLOCK_TOLERANCE))" ]
}

# The clocks of two nodes can differ by so many seconds without a report.
CLOCK_TOLERANCE=600

first_version() { # TEXT
    if [[ $1 =~ [0-9]+\.[0-9]+\.[0-9]+ ]]; then echo "${BASH_REMATCH[0]}"; fi
}

place_of() { # FOLDER|VOLUME
    if [[ $1 == /* ]]; then echo "$1"; else echo "the volume $1"; fi
}

# IPv6 ranges are compared as text.
ranges_overlap() { # RANGE RANGE
    local range a b c d length shortest=32 starts=()
    if [[ $1$2 == *:* ]]; then
        [ "$1" = "$2" ]
        return
    fi
    for range; do
        IFS=./ read -r a b c d length <<<"$range"
        starts+=($((a << 24 | b << 16 | c << 8 | d)))
        shortest=$((length < shortest ? length : shortest))
    done
    [ $(((starts[0] ^ starts[1]) >> (32 - shortest))) = 0 ]
}

# Sets FILE_TEXT to a short file without its last line break, or to nothing for a missing one. It starts no process.
read_file() { # FILE
    FILE_TEXT=''
    if [ -f "$1" ]; then IFS= read -rd '' FILE_TEXT <"$1"; fi
    FILE_TEXT=${FILE_TEXT%$'\n'}
}

# Prints a short file without the start of a program, and nothing for a missing one.
print_file() { # FILE
    local text=''
    if [ -f "$1" ]; then IFS= read -rd '' text <"$1"; fi
    printf %s "$text"
}

# Sets DISTINCT to the first occurrence of each word, a line each.
find_distinct() { # WORDS
    local word
    DISTINCT=''
    for word; do has_line "$DISTINCT" "$word" || DISTINCT+=${DISTINCT:+$'\n'}$word; done
}

prefixed() { # PREFIX for each line of the standard input
    local line
    while IFS= read -r line; do printf '%s%s\n' "$1" "$line"; done
}

# --- the table of actions --------------------------------------------------------------------------------------------
# Owns nothing: it is generated from actions.txt.

# By the option without its dashes: the number of operands, the function, and the effect.
declare -A ACTIONS=(
    [install]='0 install_node changes'
    [confirm]='0 confirm_all changes'
    [restart]='0 restart_all changes'
    [pull]='0 pull_all changes'
    [open]='0 open_all changes'
    [health]='0 health_all reads quick'
    [problems]='0 list_problems reads'
    [test-alert]='0 test_alert reads'
    [data]='0 list_data reads'
    [job]='1 job_all changes'
    [run]='1 run_now changes'
    [stand-in]='1 start_stand_in changes'
    [uninstall]='0 uninstall_all changes'
    [hand-back]='0 hand_back changes'
    [kubernetes]='1 kubernetes_option changes'
    [status]='0 status_all reads'
    [inspect]='0 inspect_all reads'
    [records]='0 report_records reads'
    [lock]='0 true reads quick'
    [unlock]='0 unlock reads quick'
    [take-lock]='0 take_lock reads'
    [send]='1 send_data changes'
    [resume]='0 resume_users changes'
    [receive]='1 receive_data changes'
    [checksum]='1 print_checksum reads'
    [received]='2 record_received changes'
    [moved]='2 record_moved changes'
    [add-gates]='0 add_gates changes'
    [remove-gates]='0 remove_gates changes'
    [drain]='2 drain_option changes'
    [undrain]='2 drain_option changes'
    [beside]='2 run_beside changes'
    [follow]='1 follow_option changes'
    [mesh]='1 mesh_action changes'
    [visit]='1 visit_sites reads quick'
    [acme]='1 acme_action changes'
    [backup]='1 backup_option changes'
    [members]='1 members_option changes'
    [database]='1 database_option changes'
    [passwords]='1 passwords_action changes'
    [await-servers]='1 await_servers changes'
    [compose-file]='1 report_compose_file reads'
    [one-off]='1 prepare_one_off changes'
    [fetch]='1 fetch_image changes'
    [layers]='0 report_layers changes'
    [save]='1 save_build reads'
    [load]='2 load_build changes'
    [maintain]='1 maintain changes'
    [logins]='1 logins_action changes'
    [restore-files]='1 restore_files changes'
    [erase-secrets]='1 erase_secrets changes'
    [record]='0 write_records changes'
    [revert]='0 revert_firewall changes'
)

# --- the options -----------------------------------------------------------------------------------------------------
# Owns the command line.

ACTION=install OPERANDS=() MODE='' WAY_BACK=120 FORCE='' ACCEPTED='' ANY_HOST='' DIFF='' NEW_SECRETS='' HOLDER='' LEASE=60 WITH_RESULT=''
JOB_OPTION='' SUCCEEDED='' KEPT='' LEFT='' COPY='' START='' SNAPSHOT='' RESTORING='' NO_WAIT='' REBOOT_NEED=''
WITH_PROGRESS='' STARTING_TWICE='' RESTORED_SECRETS='' IS_PLANNING=''
# The action before `--then`, with its operands.
EARLIER_ACTION=()
# DRY_RUN is the option. DRY is also set for the actions that only report, which can still take the lock of a deployment.
DRY_RUN='' DRY=''

usage() {
    sed -n '/^# For .rancher-gen deploy/q; s/^#   //p' "$HERE/install.sh" >&2
    exit 2
}

choose_action() { # OPTION, and the arguments after it
    local row=${ACTIONS[${1#--}]-}
    if [[ -z $row || $1 == --install ]] || [ "$#" -le "${row%% *}" ]; then usage; fi
    ACTION=${1#--} OPERANDS=("${@:2:${row%% *}}")
    if [[ $row == *' reads'* ]]; then DRY=yes; fi
}

read_options() { # ARGUMENTS
    while [ "$#" -gt 0 ]; do
        case $1 in
        --reboot-need) REBOOT_NEED=yes ;;
        --hold | --skip-jobs) JOB_OPTION=${1#--} ;;
        --succeeded) SUCCEEDED+=" ${2-}" && shift ;;
        --keep) KEPT+=" ${2-}" && shift ;;
        --leave) LEFT+=" ${2-}" && shift ;;
        --earlier) RESTORED_SECRETS+=" ${2-}" && shift ;;
        --copy) COPY=${2-} && shift ;;
        --found) START=found ;;
        --rejoin) START=rejoin RESTORING=yes ;;
        --restore) START=restore RESTORING=yes SNAPSHOT=${2-} && shift ;;
        --restoring) RESTORING=yes ;;
        --no-wait) NO_WAIT=yes ;;
        --result) WITH_RESULT=yes ;;
        --progress) WITH_PROGRESS=yes ;;
        --twice) STARTING_TWICE+=" ${2-}" && shift ;;
        --then) EARLIER_ACTION=("$ACTION" ${OPERANDS[@]+"${OPERANDS[@]}"}) ;;
        --holder) HOLDER=${2-} && shift ;;
        --planning) IS_PLANNING=yes ;;
        --lease) LEASE=${2:-none} && shift ;;
        --dry-run) DRY_RUN=yes DRY=yes ;;
        --diff) DIFF=yes ;;
        --secrets)
            if [ ! -f "${2-}" ] || [ ! -r "$2" ]; then die "--secrets needs a file that can be read"; fi
            if [[ $2 == /* && ! -L $2 ]]; then NEW_SECRETS=$2; else NEW_SECRETS=$(readlink -f "$2"); fi
            shift
            ;;
        --mode) MODE=${2:-none} && shift ;;
        --way-back) WAY_BACK=${2:-none} && shift ;;
        --no-way-back) WAY_BACK='' ;;
        --accept) add_accepted "${2-}" && shift ;;
        --force) FORCE=yes ;;
        --any-host) ANY_HOST=yes ;;
        --root)
            ROOT=$(cd "${2:-none}" && pwd) || die "--root needs a folder that is there"
            shift
            ;;
        --?*) choose_action "$@" && shift "${#OPERANDS[@]}" ;;
        *) usage ;;
        esac
        shift || usage
    done
    # One lock and one mode serve both actions.
    if [ -n "${EARLIER_ACTION[*]-}" ] && [ "${ACTIONS[${EARLIER_ACTION[0]}]#* * }" != "${ACTIONS[$ACTION]#* * }" ]; then usage; fi
    case $WAY_BACK$LEASE in *[!0-9]*) usage ;; esac
    if [ "$ROOT" = / ]; then ROOT=; fi
    if [ -n "$ROOT" ] && [ -n "$NEW_SECRETS" ]; then die "--secrets is for the running host, without --root"; fi
}

is_left() { [[ "$LEFT " == *" $1 "* ]]; } # SERVICE

# Succeeds for the actions that tell people about the node. They report what they can without Docker.
is_report() { [[ $ACTION == health || $ACTION/$HOLDER == status/ ]]; }

# --- the result for programs, which --result prints as the last line ----------------------------------------------
# Owns the output for people and for programs, and the end of a run that fails.

declare -A RESULT=() RESULT_LISTS=()

# These set JSON, because a subshell for each value would take most of the time of a report.
to_json() { # TEXT
    JSON=${1//\\/\\\\}
    JSON=${JSON//\"/\\\"} JSON=${JSON//$'\n'/\\n} JSON=${JSON//$'\t'/\\t}
    JSON=\"${JSON//[[:cntrl:]]/}\"
}

to_json_list() { # TEXTS
    local text list=''
    for text; do to_json "$text" && list+=,$JSON; done
    JSON="[${list#,}]"
}

json() { to_json "$1" && printf %s "$JSON"; } # TEXT

json_list() { to_json_list "$@" && printf %s "$JSON"; } # TEXTS

report() { RESULT[$1]=$2; } # KEY JSON

report_string() { to_json "$2" && report "$1" "$JSON"; } # KEY TEXT

report_item() { RESULT_LISTS[$1]+=${RESULT_LISTS[$1]:+,}$2; } # KEY JSON

report_text() { # KEY TEXT: appends to a list
    if [ -n "$WITH_RESULT" ]; then to_json "$2" && report_item "$1" "$JSON"; fi
}

report_row() { # KEY TEXTS: appends them to a list, as a list
    if [ -n "$WITH_RESULT" ]; then to_json_list "${@:2}" && report_item "$1" "$JSON"; fi
}

print_result() {
    local key line=''
    for key in "${!RESULT[@]}"; do line+=",\"$key\":${RESULT[$key]}"; done
    for key in "${!RESULT_LISTS[@]}"; do line+=",\"$key\":[${RESULT_LISTS[$key]}]"; done
    printf 'result {%s}\n' "${line#,}"
}

say() {
    stop_in_doubt
    echo "$*"
    case $* in
    '  note: '*) report_text notes "${1#'  note: '}" ;;
    '  still to do: '*) report_text to-do "${1#'  still to do: '}" ;;
    esac
}

# Tells `rancher-gen deploy` what the node does from now on. Its `deploy/activity.rs` has the words for each id.
progress() { # ID [NAME]
    if [ -n "$WITH_PROGRESS" ]; then echo "progress $*"; fi
}

die() {
    # The message could be a conclusion from a missing answer.
    stop_in_doubt
    echo "install.sh: $*" >&2
    advise_on_accepting
    report_string error "$*"
    exit 1
}

# --- refusals that an option can accept ------------------------------------------------------------------------------
# Owns their ids, and the report of those that stop this run.

# --force stands for these. A new id does not belong here, because scripts pass --force without knowing about it.
FORCED_IDS='edited-files firewall-removal other-authority ufw shared-data take-over-data removed-containers other-token stopped-server'
REFUSAL_IDS="$FORCED_IDS missing-mount port-in-use leased-address backup-differs failed-statements backup-password backup-login shared-backups database-password undeclared-traffic"
REFUSED=''

add_accepted() { # ID
    if [[ $1 == *' '* || " $REFUSAL_IDS " != *" $1 "* ]]; then
        echo "install.sh: --accept needs one of: $REFUSAL_IDS" >&2
        exit 2
    fi
    ACCEPTED+=" $1"
}

accepts() { [[ "$ACCEPTED ${FORCE:+$FORCED_IDS} " == *" $1 "* ]]; } # ID

# Succeeds, and reports the id, unless an option accepts it. The caller then has to end the run.
refuses() { # ID
    if accepts "$1"; then return 1; fi
    if [[ "$REFUSED " != *" $1 "* ]]; then REFUSED+=" $1" && report_text refusals "$1"; fi
}

# Completes the message of a refusal in the folders that the playbook and update.py use.
advise_on_accepting() {
    if [[ -n $REFUSED && ($HERE == "$STATE"/update/* || $HERE == /run/rancher-gen-check/*) ]]; then
        echo "The playbook and update.py have no --accept. Pass it to \`rancher-gen deploy\`, or to install.sh on $NODE" >&2
    fi
}

# --- problems --------------------------------------------------------------------------------------------------------
# Owns the one list of this node's problems, which `rancher-gen status` and the watcher of the alerts both read.

PROBLEM_LINES='' ADVICE_LINES=''

# KIND and NAME identify the problem over time. The text goes into a chat, so it must not quote a log or a program's output.
problem() { # KIND NAME TEXT
    report_row problems "$@"
    PROBLEM_LINES+="problem$TAB$1$TAB$2$TAB$3"$'\n'
}

# An open problem neither ends nor counts again.
undecided() { PROBLEM_LINES+="undecided$TAB$1$TAB$2"$'\n'; } # KIND NAME

# In a reason, the output of other programs follows the first colon.
service_problem() { # NAME REASON
    local reason=${2%%:*}
    problem service "$1" "$1 is not healthy: ${reason%%. *}"
}

# An event is an alert for so many seconds, so that three rounds of the watcher see it. `status` shows it for a day.
ALERT_SECONDS=600 WARNING_SECONDS=86400

# Names the command for a problem. It `looks`, `repairs` or `discards` something, and then PURPOSE has to say what.
# The operator runs a command that begins with `rancher-gen`. Any other one is for root on this node.
advise_on() { # KIND NAME PURPOSE COMMAND EFFECT
    report_row advice "$@"
    ADVICE_LINES+="advice$TAB$1$TAB$2$TAB$5$TAB$4"$'\n'
}

# The text ends with the command, so that it can be copied.
broken_promise() { # KIND NAME "PROBLEM. CONSEQUENCE" PURPOSE COMMAND EFFECT
    problem "$1" "$2" "$3. $4: $5"
    advise_on "$1" "$2" "${@:4}"
}

past_event() { # SECONDS since it happened, and the arguments of `broken_promise`
    if [ "$1" -lt "$ALERT_SECONDS" ]; then
        broken_promise "${@:2}"
    elif [ "$1" -lt "$WARNING_SECONDS" ]; then
        report_row problems "$2" "$3" "$4. $5: $6"
    fi
}

operator_command() { echo "rancher-gen $1 FILE${ENVIRONMENT:+ --environment $ENVIRONMENT}${2:+ $2}"; } # SUBCOMMAND [WORDS]

# --- waiting ------------------------------------------------------------------------------------------------------
# Owns the lines that say what this script waits for, and how to end the wait. `rancher-gen deploy` prints them too.

announce_wait() { # SUBJECT [REMEDY]
    say "  waiting for $1. ${2:-Ctrl-C ends the wait, and the same command finishes the rest}"
}

# Runs a command in this shell, and announces the wait after SILENCE seconds. A line on descriptor 9 marks its end.
waiting_for() { # SUBJECT REMEDY|'' COMMAND...
    local outcome=0
    {
        "${@:3}" || outcome=$?
        echo >&9
    } 9> >(exec 4>&- 5>&- 8>&- && read -rt "${SILENCE:-3}" || [ "$?" -le 128 ] || { announce_wait "$1" "$2" && read -r; })
    return "$outcome"
}

# Like `sleep`, without a process for each call. Nobody writes to the pipe.
pause() { # SECONDS
    if [ -z "${SILENT_PIPE-}" ]; then exec {SILENT_PIPE}<> <(:); fi
    read -rt "$1" -u "$SILENT_PIPE" || true
}

# --- changes to the machine ---------------------------------------------------------------------------------------
# Owns the only way to change the machine, so a dry run changes nothing. A file that it writes is on the disk when it returns.

# Set while an installation has found nothing to change.
STILL=''

mark_changed() { STILL=''; }

# A program that runs on in the background must keep neither the lock, which is descriptor 8, nor the output (4 and 5).
change() { # COMMAND...
    stop_in_doubt
    [ -n "$DRY" ] || "$@" 4>&- 5>&- 8>&-
}

# The files of a deployment in /run are no part of the node's state, so the actions that only report can change them too.
change_lock() { DRY=$DRY_RUN change "$@"; } # COMMAND...

# Sets `told` of the caller to the output.
change_quietly() { told=$(change "$@" 2>&1); } # COMMAND...

try_to_run() { # COMMAND...: it is printed; a failure sets `told` of the caller to the error message
    local shown="$*"
    shown=${shown/#apt_get/apt-get}
    say "  $shown"
    waiting_for "\`$shown\`" '' change_quietly "$@" && return
    told="this failed: $shown${told:+: $(printf %s "$told" | without_secrets)}"
    return 1
}

run() { # COMMAND...: it is printed, and has to succeed
    local told
    try_to_run "$@" || die "$told"
}

cannot_write() { # PATH
    local folder=${1%/*} unchanged=" The $KIND were not changed."
    if [ "$ACTION" = moved ]; then unchanged=''; fi
    while [ ! -d "$folder/" ]; do folder=${folder%/*}; done
    df -h "$folder/" >&2
    die "${1#"$ROOT"} cannot be written.$unchanged Make room on the disk, then run this again: it finishes the rest"
}

# After a power loss, the file has either its earlier lines or the new ones.
replace_file() { # UMASK FILE LINES
    local file=$2
    if { [ -d "${file%/*}/" ] || mkdir -p "${file%/*}"; } && create_file "$1" "$file.new" "${@:3}" &&
        sync "$file.new" && mv -f "$file.new" "$file" && sync "${file%/*}/"; then
        return
    fi
    rm -f "$file.new"
    return 1
}

create_file() { # UMASK FILE LINES
    local code=0
    umask "$1"
    if [ "$#" -gt 2 ]; then printf '%s\n' "${@:3}"; fi >"$2" || code=1
    umask 022
    return "$code"
}

write_file() { change replace_file 022 "$@" || cannot_write "$1"; } # FILE LINES

write_private() { change replace_file 077 "$@" || cannot_write "$1"; } # FILE LINES

put_setting() { # FILE TEXT
    read_file "$1"
    if [ "$FILE_TEXT" != "$2" ]; then write_file "$1" "$2"; fi
}

# A list without lines has no file.
put_list() { if [ -n "$2" ]; then put_setting "$1" "$2"; else remove_for_good "$1"; fi; } # FILE LINES

remove_file() { if [ -e "$1" ]; then change rm -f "$1"; fi; } # FILE

# Unlike `remove_file`, it returns when the removal is on the disk.
remove_for_good() { # FILE
    if [ -e "$1" ]; then { change rm -f "$1" && change sync "${1%/*}/"; } || cannot_write "$1"; fi
}

append_lines() { # FILE LINES
    local present=()
    if [ -e "$1" ]; then mapfile -t present <"$1"; fi
    write_file "$1" ${present[@]+"${present[@]}"} "${@:2}"
}

# Keeps the lines that a command prints for the file on its standard input. A file without lines is removed.
filter_lines() { # FILE COMMAND...
    local text
    if [ ! -e "$1" ]; then return; fi
    text=$("${@:2}" <"$1") || die "$1 cannot be read"
    if [ "$text" = "$(<"$1")" ]; then return; fi
    if [ -n "$text" ]; then write_file "$1" "$text"; else remove_for_good "$1"; fi
}

copy_whole() { # FROM TO
    change cp -aT "$1" "$2.rancher-gen-new" && { [ -L "$1" ] || change sync "$2.rancher-gen-new"; } && change mv -fT "$2.rancher-gen-new" "$2"
}

# --- values of secrets and certificates ------------------------------------------------------------------------------
# Owns nothing: these scripts are shared with the programs that have no layers.

# Owns the insertion of secrets into texts.
# Shares: FILLED

# Appends a text to FILLED. `quoted` is for an environment file, and no encoding leaves the text as it is.
encode() { # url|json|shell|quoted|'' TEXT
    local LC_ALL=C sign quote=''
    case $1 in '') FILLED+=$2 && return ;; shell) quote=\' ;; quoted) quote=\" ;; esac
    FILLED+=$quote
    while IFS= read -r -d '' -n 1 sign; do
        case $1/$sign in
        url/[A-Za-z0-9._~-]) ;;
        url/*) printf -v sign %d "'$sign" && printf -v sign %%%02X "$((sign & 255))" ;;
        json/[\"\\] | quoted/[\"\\\$\`]) sign=\\$sign ;;
        json/[[:cntrl:]]) printf -v sign '\\u%04x' "'$sign" ;;
        shell/\') sign="'\\''" ;;
        esac
        FILLED+=$sign
    done < <(printf %s "$2")
    FILLED+=$quote
}

# Sets FILLED to the template on standard input, with the values of SECRET_VALUES. A reference without a name is literal text.
# shellcheck disable=SC2016 # that text starts with a dollar sign
insert_secrets() {
    local LC_ALL=C part more=yes reference='^[{][{] secret (([A-Za-z0-9_]+) (([a-z]+) )?)?[}][}](.*)$'
    IFS= read -r -d '$' FILLED || more=''
    while [ -n "$more" ]; do
        IFS= read -r -d '$' part || more=''
        if [[ ! $part =~ $reference ]]; then
            FILLED+=\$$part
        elif [ -z "${BASH_REMATCH[1]}" ]; then
            FILLED+='${{ secret '${BASH_REMATCH[5]}
        else
            part=${BASH_REMATCH[5]}
            encode "${BASH_REMATCH[4]}" "${SECRET_VALUES[${BASH_REMATCH[2]}]-}"
            FILLED+=$part
        fi
    done
}

print_variable() { # NAME: prints a line of an environment file for the template on standard input
    local value
    insert_secrets
    value=$FILLED FILLED=''
    encode quoted "$value"
    printf '%s=%s\n' "$1" "$FILLED"
}

# Owns the masking of secrets in the output of other programs. rancher-gen/src/deploy/secrets/mask.rs does the same for builds.

# Appends a command for sed to `commands` of the caller. Programs encode different signs, so each sign can have any of its forms.
add_mask() { # TEXT
    local byte code hex forms pattern=''
    # A very short text would garble the output.
    if [ "${#1}" -lt 4 ]; then return; fi
    while IFS= read -r -d '' -n 1 byte; do
        if [[ $byte == [A-Za-z0-9] ]]; then pattern+=$byte && continue; fi
        printf -v code %d "'$byte"
        printf -v hex '[%x%X][%x%X]' "$((code >> 4 & 15))" "$((code >> 4 & 15))" "$((code & 15))" "$((code & 15))"
        forms="%(25)?$hex|\\\\+(u00|x)$hex"
        case $byte in
        ' ') forms+='|\+' ;;
        $'\t') forms+='|\\t' ;;
        \') forms+="|'\\\\''|&#?[0-9a-z]+;" ;;
        [\"\<\>\&]) forms+='|&#?[0-9a-z]+;' ;;
        +) forms+='|-' ;;
        /) forms+='|_' ;;
        esac
        # JSON can have the code of a whole character in place of its first byte, and nothing for the further ones.
        if ((code & 128)); then
            if ((code & 64)); then forms+='|(\\+u[0-9A-Fa-f]{4}){1,2}'; else forms+='|'; fi
        fi
        if [[ '.[\*^$+?(){}|/' == *"$byte"* ]]; then byte=\\$byte; fi
        pattern+="(\\\\*$byte|$forms)"
    done < <(printf %s "$1")
    # The index puts longer texts first, because one value can contain another.
    commands[(1 << 50) - (${#1} << 24) + ${#commands[@]}]="s/$pattern/***/g"
}

# The Base64 form depends on the number of bytes before the value, such as the user of an HTTP login.
add_base64_masks() { # VALUE
    local before encoded skipped
    for before in '' x xx; do
        encoded=$(printf %s "$before$1" | base64 -w0)
        # The signs at both ends also have bits of the neighbours.
        encoded=${encoded:0:(${#before} + ${#1}) * 8 / 6} skipped=$(((${#before} * 8 + 5) / 6))
        add_mask "${encoded:skipped}"
    done
}

# Copies standard input line by line, with *** for the values: as they are, and encoded for URLs, JSON, HTML, shells or Base64.
mask_values() { # VALUES...
    local LC_ALL=C value line commands=()
    for value; do
        while read -r line || [ -n "$line" ]; do add_mask "$line"; done < <(printf %s "$value")
        if [[ ${#value} -ge 8 && $value != *$'\n'* ]]; then add_base64_masks "$value"; fi
    done
    # Other users could read a script in the arguments.
    LC_ALL=C stdbuf -oL sed -E -f <(printf '%s\n' ${commands[@]+"${commands[@]}"})
}

# Owns the reading of files with secrets, and the values to mask in logs.
# Shares: ENTRY_LINES ENTRY_NAMES SECRET_LINES SECRET_PROBLEMS SECRET_VALUES

# By the name of a secret: its value, and a line that systemd and shells both read as this value.
declare -A SECRET_VALUES=() SECRET_LINES=()
# The entries of the files in their order: the name, or nothing for a comment, and the text.
ENTRY_NAMES=() ENTRY_LINES=()
# All values, also the replaced ones, which a log can still contain.
ALL_VALUES=()
# A line for each unreadable file and each ambiguous entry. It never quotes the entry.
SECRET_PROBLEMS=''

unescape() { # TEXT SIGNS: sets VALUE to the text without the backslashes before these signs, and without continued line ends
    local sign part
    VALUE=$1
    if [[ $1 != *\\* ]]; then return; fi
    {
        IFS= read -r -d "\\" VALUE
        while IFS= read -r -d '' -n 1 sign; do
            # shellcheck disable=SC2053 # SIGNS is a pattern
            if [ "$sign" = $'\n' ]; then sign=''; elif [[ $sign != $2 ]]; then sign=\\$sign; fi
            IFS= read -r -d "\\" part
            VALUE+=$sign$part
        done
    } < <(printf %s "$1")
}

# Reads a value as systemd does. IS_PORTABLE is set if shells and all versions of systemd read the text in the same way.
# shellcheck disable=SC2016 # the patterns match a dollar sign
read_value() { # TEXT: sets VALUE or PROBLEM; fails if a quote is still open
    local after='' double='^"(([^"\]|\\.)*)"(.*)$' single="^'([^']*)'(.*)\$" portable='^"([^"\$`]|\\["\$`])*"$'
    case $1 in
    \"*)
        [[ $1 =~ $double ]] || return 1
        after=${BASH_REMATCH[3]}
        unescape "${BASH_REMATCH[1]}" '["\\$`]'
        if [[ $1 =~ $portable ]]; then IS_PORTABLE=yes; fi
        ;;
    \'*)
        [[ $1 =~ $single ]] || return 1
        VALUE=${BASH_REMATCH[1]} after=${BASH_REMATCH[2]}
        if [[ $1 != *\\* ]]; then IS_PORTABLE=yes; fi
        ;;
    *[[:blank:]]\#*) PROBLEM='it is unclear whether # starts a comment. Put the value in quotes, or the comment on a line of its own' ;;
    *\\ | *\\[[:alnum:]]*) PROBLEM='a backslash would be lost. Put the value in single quotes' ;;
    *)
        unescape "$1" '?'
        if [[ $1 != *[[:blank:]\"\'\$\`\\\;\&\|\<\>\(\)~]* ]]; then IS_PORTABLE=yes; fi
        ;;
    esac
    if [ -n "$after" ]; then PROBLEM='text follows the closing quote. Check the quotes, and put a comment on a line of its own'; fi
}

trimmed() { # TEXT: sets TRIMMED to the text without blanks at its end
    TRIMMED=$1
    while [[ $TRIMMED == *[[:blank:]] ]]; do TRIMMED=${TRIMMED%?}; done
}

read_secrets() { # FILE: a later entry of a name wins
    local LC_ALL=C line number=0 first name text exported VALUE PROBLEM IS_PORTABLE TRIMMED FILLED
    local -A earlier=()
    local entry='^[[:blank:]]*(export[[:blank:]]+)?([A-Za-z_][A-Za-z0-9_]*)[[:blank:]]*=[[:blank:]]*(.*)$' comment='^[[:blank:]]*([#;](.*))?$'
    if [ ! -r "$1" ]; then
        SECRET_PROBLEMS+="  $1: it is missing, or this user may not read it"$'\n'
        return
    fi
    if command -v iconv >/dev/null && ! iconv -f UTF-8 -t UTF-8 "$1" >/dev/null 2>&1; then
        SECRET_PROBLEMS+="  $1: it cannot be read as UTF-8. Save it with this encoding"$'\n'
        return
    fi
    while IFS= read -r line || [ -n "$line" ]; do
        number=$((number + 1)) line=${line%$'\r'} name='' PROBLEM='' IS_PORTABLE=''
        first=$number line=${line#$'\xef\xbb\xbf'} text=$line
        if [[ $line =~ $comment ]]; then
            if [[ ${BASH_REMATCH[1]} == \;* ]]; then line="#${BASH_REMATCH[2]}"; fi
            if [[ $line == *\\ ]]; then PROBLEM='old versions of systemd continue this comment on the next line. Remove the last backslash'; fi
        elif [[ $line =~ $entry ]]; then
            exported=${BASH_REMATCH[1]} name=${BASH_REMATCH[2]} text=${BASH_REMATCH[3]}
            # Shells read `A= # x` as an empty value and a comment.
            if [[ ${line#*=} == [[:blank:]]* && $text == \#* ]]; then text=" $text"; fi
            until trimmed "$text" && read_value "$TRIMMED"; do
                # Only a line with a quote can end the value.
                while IFS= read -r line || [ -n "$line" ]; do
                    number=$((number + 1)) text+=$'\n'${line%$'\r'}
                    if [[ $line == *"${text:0:1}"* ]]; then continue 2; fi
                done
                PROBLEM='the quote is not closed'
                break
            done
            line=$name=$TRIMMED
            if [ -z "$PROBLEM" ] && [ -n "$exported" ] && [ "${earlier[$name]-$VALUE}" != "$VALUE" ]; then
                PROBLEM='systemd ignores a line with export, and uses the earlier value of this name. Remove one of the two'
            fi
        else
            PROBLEM='expected NAME=VALUE. A value of several lines needs quotes'
        fi
        if [[ $text == *$'\r'* ]]; then PROBLEM='it contains a carriage return. Save the file with LF line endings'; fi
        if [ -n "$PROBLEM" ]; then
            SECRET_PROBLEMS+="  $1:$first: $PROBLEM"$'\n'
            continue
        fi
        if [ -n "$name" ]; then
            if [ -z "$IS_PORTABLE" ]; then FILLED='' && encode quoted "$VALUE" && line=$name=$FILLED; fi
            # shellcheck disable=SC2034 # only install.sh writes the lines
            SECRET_VALUES[$name]=$VALUE SECRET_LINES[$name]=$line earlier[$name]=$VALUE
            ALL_VALUES+=("$VALUE")
        fi
        ENTRY_NAMES+=("$name") ENTRY_LINES+=("$line")
    done <"$1"
}

# Copies standard input without the values of secrets, for the output of other programs.
# If a secret cannot be read, it prints that error instead.
without_secrets() {
    local text part
    text=$(cat)
    if [ -z "$text" ]; then return; fi
    # An action such as a restart has had no other reason to read the secrets.
    if [[ ${#ALL_VALUES[@]} == 0 && -e ${SECRETS_FILE-} ]]; then read_secrets "$SECRETS_FILE"; fi
    if [ -n "$SECRET_PROBLEMS" ]; then
        read -r part < <(printf %s "$SECRET_PROBLEMS")
        echo "not shown, because the secrets to mask cannot be read: $part"
        return
    fi
    printf '%s\n' "$text" | mask_values ${ALL_VALUES[@]+"${ALL_VALUES[@]}"}
}

# OpenSSL 3 reads all authorities of the system first, which takes five times as long as the rest.
x509() { SSL_CERT_FILE=/dev/null openssl x509 "$@"; }

# Prints the names that a certificate does not cover.
missing_names() { # CERTIFICATE DNS:NAME,IP:ADDRESS,…
    local name option
    tr , '\n' <<<"$2" | while read -r name; do
        case $name in IP:*) option=-checkip ;; *) option=-checkhost ;; esac
        name=${name#*:}
        [[ $(x509 -noout "$option" "${name/\*/any}" <<<"$1") == *'does match'* ]] || echo "$name"
    done
}

value_of_secret() { # NAME
    printf '%s\n' "${SECRET_VALUES[$1]-}"
}

run_with_secrets() ( # COMMAND...
    local row values=(HOME=/root)
    # A secret can have the name of a variable of this script, so all values are read first.
    for row in ${SECRETS[@]+"${SECRETS[@]}"}; do values+=("${row#* }=${SECRET_VALUES[${row#* }]-}"); done
    set -- "$#" "$@" "${values[@]}" # never empty
    unset row values
    export "${@:$1+2}"
    "${@:2:$1}"
)

# --- the definitions of containers --------------------------------------------------------------------------------
# Owns the questions about compose files, those of a folder and the installed ones. No other part searches their text, and none edits it.
#
# The lines of definitions.list are FILE<tab>KIND<tab>VALUE, with these kinds:
#   topology     the name of the cluster; its FILE is `-`
#   digest       of the compose file without its comments, which an installation does not replace by themselves
#   container    the name of a container
#   image        its image
#   mount        a folder, file or volume that it mounts
#   writable     the same, unless the mount is read-only
#   log-driver   its log driver, if the file names one
#
# The lines of a file count only while it has that digest. The file can be of another version than the table: during an
# interrupted run, while its job is held or runs first, and after an edit.

DEFINITIONS=definitions.list

# Sets DEFINED to the values, each with a line break. It skips files that do not exist.
find_defined() { # KIND COMPOSE-FILES
    local file values
    DEFINED=''
    for file in "${@:2}"; do
        if [ ! -f "$file" ]; then continue; fi
        if table_describes "$file"; then
            add_table_values "${file%/*}" "${file##*/}" "$1"
        else
            values=$(search_compose_file "$1" "$file")
            DEFINED+=${values:+$values$'\n'}
        fi
    done
}

defined_in() { find_defined "$@" && printf %s "$DEFINED"; } # KIND COMPOSE-FILES

find_topology() { # FOLDER: sets TOPOLOGY, and fails if the name is unknown
    DEFINED=''
    add_table_values "$1" - topology
    if [ -z "$DEFINED" ]; then find_defined topology "$1"/compose*.yaml; fi
    TOPOLOGY=${DEFINED%%$'\n'*}
    [ -n "$TOPOLOGY" ]
}

is_mounted_by() { # FOLDER|VOLUME COMPOSE-FILES
    find_defined mount "${@:2}"
    has_line "$DEFINED" "$1" || has_line "$DEFINED" "$1/"
}

# Sets FILE_TEXT to the lines that are no comments.
read_compose_file() { # FILE
    local line ending=$'\n'
    FILE_TEXT=''
    while [ -n "$ending" ]; do
        # The last line can lack its line break.
        IFS= read -r line || ending=''
        if [[ ${line#"${line%%[![:space:]]*}"} != '#'* ]]; then FILE_TEXT+=$line$ending; fi
    done <"$1"
}

# By the path of a compose file: its text, and the digest of that text. So each version of a file is hashed once.
declare -A HASHED_TEXT=() HASH_OF=()

# Sets DEFINITIONS_FILE, and fails if there is none. The installed table is beside the compose files.
find_definitions_file() { # FOLDER
    DEFINITIONS_FILE=$1/$DEFINITIONS
    if [ "$1" = "$HERE" ]; then DEFINITIONS_FILE=$HERE/installer/$DEFINITIONS; fi
    [ -f "$DEFINITIONS_FILE" ]
}

table_describes() { # COMPOSE-FILE
    local text
    find_definitions_file "${1%/*}" || return 1
    read_file "$1"
    text=$FILE_TEXT
    if [ "${HASHED_TEXT[$1]-unknown}" != "$text" ]; then
        read_compose_file "$1"
        find_digest <(printf %s "$FILE_TEXT")
        HASHED_TEXT[$1]=$text HASH_OF[$1]=$DIGEST
    fi
    file_has_line "$DEFINITIONS_FILE" "${1##*/}${TAB}digest$TAB${HASH_OF[$1]}"
}

has_same_definitions() { # COMPOSE-FILE COMPOSE-FILE
    local first
    read_compose_file "$1"
    first=$FILE_TEXT
    read_compose_file "$2"
    [ "$first" = "$FILE_TEXT" ]
}

add_table_values() { # FOLDER FILE KIND: appends to DEFINED
    local file kind value
    find_definitions_file "$1" || return 0
    while IFS=$TAB read -r file kind value; do
        if [[ $file == "$2" && $kind == "$3" ]]; then DEFINED+=$value$'\n'; fi
    done <"$DEFINITIONS_FILE"
}

# For a file that no table describes. This relies on the layout of the built-in template, and can also print words that are no mounts.
search_compose_file() { # KIND COMPOSE-FILE
    case $1 in
    topology) sed -n '1s/.*Rendered by rancher-gen from the topology \([^ ]*\)[.;] .*/\1/p' "$2" ;;
    container) sed -n '/^    container_name: / { s///; s/"//g; p }' "$2" ;;
    image) sed -n '/^    image: / { s///; s/"//g; p }' "$2" ;;
    mount) grep -o '"[^":]\+:' "$2" | sed 's/^"//; s/:$//' ;;
    writable) sed -nE '/:ro(,.*)?"$/d; s/^      - "([^":]*):.*/\1/p' "$2" ;;
    log-driver) sed -n 's/.*driver: "\([^"]*\)".*/\1/p' "$2" ;;
    esac
}

# Sets FOLDER_IMAGES, a line each. A folder without units is the bare installer of `rancher-gen status`.
find_folder_images() {
    if [ -d "$HERE/systemd" ]; then
        find_distinct ${CONTAINERS[@]+"${CONTAINERS[@]##* }"}
    else
        find_defined image "$ETC"/compose*.yaml
        # shellcheck disable=SC2086
        find_distinct $DEFINED
    fi
    FOLDER_IMAGES=$DISTINCT
}

logs_to_files() { find_defined log-driver "$1"/compose*.yaml && has_line "$DEFINED" json-file; } # FOLDER

# --- the lists of jobs -----------------------------------------------------------------------------------------------
# Owns the reading of jobs.list, waits.list and job-servers.list, and the names of the units of jobs.

# The names of this folder's jobs. jobs.list has a line for each, behind the jobs that it waits for: name, version,
# `once` or `scheduled`, and its servers on this node.
FOLDER_JOBS=''

read_jobs() {
    local name
    FOLDER_JOBS=''
    if [ ! -e "$HERE/installer/jobs.list" ]; then return; fi
    while IFS=$TAB read -r name _; do FOLDER_JOBS+=${FOLDER_JOBS:+$'\n'}$name; done <"$HERE/installer/jobs.list"
}

has_waits() { [ -e "$HERE/installer/waits.list" ]; }

# A line for each service or job that waits for a job: its name, and the name, the version and a node of the awaited job.
wait_list() { [ ! -e "$HERE/installer/waits.list" ] || cat "$HERE/installer/waits.list"; }

job_field() { # JOB NUMBER
    [ ! -e "$HERE/installer/jobs.list" ] || awk -F"$TAB" -v name="$1" -v at="$2" '$1 == name { print $at }' "$HERE/installer/jobs.list"
}

job_unit() { echo "rancher-gen-job@$1.service"; }

job_remedy() { echo "To end it, run on $NODE: systemctl stop $(job_unit "$1")"; } # JOB

image_of_job() { defined_in image "$ETC/compose.job@$1.yaml"; } # JOB that is installed

# The names of the installed jobs, a line each.
INSTALLED_JOBS=''

read_installed_jobs() {
    local path
    INSTALLED_JOBS=''
    for path in "$UNITS"/rancher-gen-job@*.service; do
        if [ -e "$path" ]; then path=${path#*@} INSTALLED_JOBS+=${path%.service}$'\n'; fi
    done
}

# A line for each server on this node: the job, the container or process, `any` or `outside` for the addresses that count, and the ports.
job_server_list() { [ ! -e "$HERE/installer/job-servers.list" ] || cat "$HERE/installer/job-servers.list"; }

# Succeeds if no other service uses a file.
belongs_to() { # SERVICE TARGET
    local folder unit
    case $2 in
    "$ETC/files/$1"/* | "$ETC/processes/$1"/* | "$ETC/compose.job@$1.yaml" | "$ETC/prepare.job@$1.sh") return 0 ;;
    "$UNITS/rancher-gen-job@$1.service" | "$UNITS/rancher-gen-job@$1.timer") return 0 ;;
    esac
    for folder in "$HERE" "$ROOT$ETC"; do
        if [ ! -e "$folder/processes/$1" ]; then continue; fi
        unit=$(process_setting "$folder" "$1" unit)
        case $2 in "$UNITS/$unit" | "$UNITS/$unit.d"/*) return 0 ;; esac
        if process_setting "$folder" "$1" file | cut -f3 | grep -qxF -- "$2"; then return 0; fi
    done
    return 1
}

# --- kubernetes.conf -------------------------------------------------------------------------------------------------
# Owns the questions that every node asks about it.

wants_kubernetes() { live && [ -e "$HERE/kubernetes.conf" ]; }

kubernetes_unit() { process_setting "$ETC" "$KUBERNETES" unit; }

installed_setting() ( # NAME: its values in the installed kubernetes.conf, a line each
    local name="$1[@]"
    # shellcheck source=/dev/null
    . "$ETC/kubernetes.conf" 2>/dev/null && printf '%s\n' "${!name}"
)

# --- the other rendered lists ----------------------------------------------------------------------------------------
# Owns their reading.

certificate_list() { [ ! -e "$HERE/installer/certificates.list" ] || cat "$HERE/installer/certificates.list"; }

# Prints a line for each mount of a volume, the writers first: the volume, the container, the writer, and the entry of `volumes`.
# The writer is `owner=` with the ids of `volume-owner`, `user=` with the value of `user` if there is one, or `none`.
mounts_of_volume() { awk -F"$TAB" -v volume="$1" '$1 == volume' "$HERE/installer/volumes.list"; } # VOLUME

# guard.sh describes the list.
need_for() { # SERVICE FOLDER
    [ ! -e "$ETC/guarded.list" ] ||
        folder=$2 awk -F"$TAB" -v service="$1" '$2 == service && $3 == ENVIRON["folder"] { print $4; exit }' "$ETC/guarded.list"
}

# Prints a variable of a service's backup.conf, with a line for each value.
# shellcheck disable=SC2016 # the inner bash expands it
backup_setting() { bash -c '. "$0" && printf "%s\n" "${!1}"' "$1/backups/$2/backup.conf" "$3[@]"; } # FOLDER SERVICE NAME

# `restore --from-environment` brings this file. It is outside this folder, because the node keeps a copy of that.
other_storage() { if [ -e "${HERE%/nodes/*}/other-storage.env" ]; then echo "${HERE%/nodes/*}/other-storage.env"; fi; }

ACME=/etc/haproxy/acme.sh

# Prints nothing for a proxy that proves its domains on port 80.
dns_provider_of() { sed -n "s/^DNS_PROVIDER='\?\([^']*\).*/\1/p" "${1%.sh}.conf" 2>/dev/null; } # PATH of an acme.sh

disk_is_new() { [ -e "$HERE/disk.sh" ] && ! cmp -s "$HERE/disk.sh" "$ETC/disk.sh"; }

# The names of the secrets with URLs, which only a reporter of alerts has. The path of this folder's acme.sh, if it has one.
ALERT_SECRETS='' NEW_ACME=''
# "NAME VALUE" for each kernel parameter.
SYSCTLS=()

read_lists() {
    local line path
    ALERT_SECRETS='' NEW_ACME='' SYSCTLS=()
    if [ -e "$HERE/alerts/node.conf" ]; then
        while IFS= read -r line; do
            if [[ $line == WEBHOOK=?* || $line == HEARTBEAT=?* ]]; then ALERT_SECRETS+=" ${line#*=}"; fi
        done <"$HERE/alerts/node.conf"
    fi
    for path in "$HERE"/processes/*/files"$ACME"; do
        if [ -e "$path" ]; then NEW_ACME=$path; fi
    done
    if [ -e "$HERE/sysctl.conf" ]; then
        while IFS= read -r line; do
            if [[ $line =~ ^([^#\ ]+)\ =\ (.*) ]]; then SYSCTLS+=("${BASH_REMATCH[1]} ${BASH_REMATCH[2]}"); fi
        done <"$HERE/sysctl.conf"
    fi
}

# --- node.conf and the other settings of this folder -----------------------------------------------------------------
# Owns their reading, and the questions about their lists of containers.

read_settings() {
    printf -v BEGAN '%(%F %T)T' -1
    # shellcheck source=/dev/null
    if [ -r "$HERE/iptables/firewall.conf" ]; then . "$HERE/iptables/firewall.conf"; fi
    # shellcheck source=/dev/null
    . "$HERE/node.conf" || exit 1
    # The word for the services of this node in messages.
    KIND=containers
    if ! has_engine || [ -n "$PROCESSES" ]; then KIND=services; fi
    SYSTEMCTL=(systemctl)
    if ! live; then SYSTEMCTL+=("--root=$ROOT"); fi
    read_jobs
    read_stacks
    read_lists
    read_file_modes
    read_kubernetes_settings
}

read_file_modes() {
    local name mode owner path
    if [ -e "$HERE/installer/files.list" ]; then
        while IFS=$TAB read -r mode owner path; do MODES_OF[$path]=$mode OWNERS_OF[$path]=$owner; done <"$HERE/installer/files.list"
    fi
    for name in $PROCESSES; do
        find_process_setting "$HERE" "$name" file
        while IFS=$TAB read -r mode owner path && [ -n "$path" ]; do MODES_OF[$path]=$mode OWNERS_OF[$path]=$owner; done <<<"$PROCESS_SETTING"
    done
}

# A folder without these settings uses the installed ones.
read_kubernetes_settings() {
    local path
    for path in "$HERE/kubernetes.conf" "$ROOT$ETC/kubernetes.conf"; do
        # shellcheck source=/dev/null
        if [ -r "$path" ]; then . "$path" && break; fi
    done
    K8S_DATA=/var/lib/rancher/$K8S_PROGRAM
    K8S_ETC=/etc/rancher/$K8S_PROGRAM
    K8S_BINARY=/usr/local/bin/$K8S_PROGRAM
    K8S_SNAPSHOTS=$K8S_DATA/server/db/snapshots
    K8S_JOIN_FILE=$K8S_ETC/config.yaml.d/50-join.yaml
}

mode_of() { # TARGET: sets FILE_MODE
    FILE_MODE=${MODES_OF["${1#"$ETC"/}"]-}
    case $FILE_MODE:$1 in
    :/etc/profile.d/*) FILE_MODE=644 ;;
    :*.sh) FILE_MODE=755 ;;
    :*) FILE_MODE=644 ;;
    *) FILE_MODE=${FILE_MODE#0} ;;
    esac
}

containers_of() { # STACK: the names of the containers that it should have
    local row
    for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
        if [ "${row%% *}" = "$1" ]; then row=${row#* } && echo "${row%% *}"; fi
    done
}

service_of() { # CONTAINER|PROCESS: its service in this folder, or else its name without a number, as in web_2
    local row name service
    for row in ${NAMES[@]+"${NAMES[@]}"}; do
        read -r name service _ <<<"$row"
        if [ "$name" = "$1" ]; then echo "$service" && return; fi
    done
    if [[ $1 =~ _[0-9]+$ && " $PROCESSES " != *" $1 "* ]]; then echo "${1%_*}"; else echo "$1"; fi
}

project_of() { # STACK
    local name=${1,,}
    echo "rancher-gen-${name//./-}"
}

# --- the definition of a one-off container ---------------------------------------------------------------------------
# Owns the files that `rancher-gen run` derives from an installed compose file, and brings in this folder.
#
# one-off.yaml has the service `one-off`. one-off.list has the values that this node decides on, as KIND<tab>VALUE:
#   version       that of the file format, in YAML, if the file has one
#   image         the name of the image
#   environment   the variables, in YAML
#   mount         a folder, file or volume, a tab, and its entry of `volumes` in YAML
#   writable      a folder, file or volume that is not read-only

has_one_off_definition() { [ -e "$HERE/one-off.yaml" ]; }

one_off_definition() { print_file "$HERE/one-off.yaml"; }

one_off_values() { sed -n "s/^$1$TAB//p" "$HERE/one-off.list"; } # KIND

# Prints the file that Compose merges into the definition.
one_off_override() { # IMAGE ENVIRONMENT|'' VOLUMES: the last two in YAML
    one_off_values version | prefixed 'version: '
    printf '%s\n' services: '  one-off:' "    image: \"$1\"" "    environment: ${2:-[]}" "    volumes: $3"
}

# --- the settings of host processes ----------------------------------------------------------------------------------
# Owns the reading of processes/NAME/settings, whose lines are KEY<tab>VALUE.

find_process_setting() { # FOLDER PROCESS KEY: sets PROCESS_SETTING to the values, a line each
    local line separator=''
    PROCESS_SETTING=''
    [ -e "$1/processes/$2/settings" ] || return
    while IFS= read -r line; do
        if [[ $line == "$3$TAB"* ]]; then PROCESS_SETTING+=$separator${line#*"$TAB"} separator=$'\n'; fi
    done <"$1/processes/$2/settings"
}

process_setting() { # FOLDER PROCESS KEY
    find_process_setting "$@" || return
    if [ -n "$PROCESS_SETTING" ]; then printf '%s\n' "$PROCESS_SETTING"; fi
}

is_process() { [ -e "$ETC/processes/$1/settings" ]; }

# The names of the installed host processes, a line each.
INSTALLED_PROCESSES=''

read_installed_processes() {
    local path
    INSTALLED_PROCESSES=''
    for path in "$ROOT$ETC"/processes/*/settings; do
        if [ -e "$path" ]; then path=${path%/*} INSTALLED_PROCESSES+=${path##*/}$'\n'; fi
    done
}

process_targets() {
    local name path
    for name in $PROCESSES; do
        find_process_setting "$HERE" "$name" file
        while IFS=$TAB read -r _ _ path; do [ -z "$path" ] || printf '%s\n' "$path"; done <<<"$PROCESS_SETTING"
    done
}

# Succeeds if a file contains a secret, before or after this run.
has_secret() { # TARGET
    grep -qsxF "template$TAB$1" "$HERE"/processes/*/settings "$ROOT$ETC"/processes/*/settings
}

# Succeeds if the installation restarts or stops a unit. postgresql.service, for example, runs its servers as postgresql@NAME.service.
is_unit_of_process() { # UNIT
    cat "$HERE"/processes/*/settings "$ETC"/processes/*/settings 2>/dev/null | grep -qxF -e "unit$TAB$1" -e "unit$TAB${1%%@*}.service"
}

# A process gets only its own secrets, under the names of its variables.
find_secrets_of() { # PROCESS: sets PROCESS_SECRETS to a line for each
    local variable secret
    PROCESS_SECRETS=''
    find_process_setting "$HERE" "$1" secret
    while read -r variable secret; do
        if [ -n "$variable" ]; then PROCESS_SECRETS+=${PROCESS_SECRETS:+$'\n'}$variable=${SECRET_LINES[$secret]#*=}; fi
    done <<<"$PROCESS_SETTING"
}

secrets_of() { # PROCESS
    find_secrets_of "$1"
    if [ -n "$PROCESS_SECRETS" ]; then printf '%s\n' "$PROCESS_SECRETS"; fi
}

variables_with_secrets() { # PROCESS
    local variable
    for variable in $(process_setting "$HERE" "$1" variable); do print_variable "$variable" <"$HERE/processes/$1/variables/$variable"; done
}

values_for() { # PROCESS starts-with|reloads-with: the secrets within texts whose change has this effect
    local secret
    find_process_setting "$HERE" "$1" "$2"
    for secret in $PROCESS_SETTING; do printf '%q\n' "${SECRET_VALUES[$secret]}"; done
}

# Prints the sites that the installed proxy has in maintenance.
sites_in_maintenance() { if is_process haproxy; then process_setting "$ETC" haproxy maintenance; fi; }

# --- the second ports of sites ---------------------------------------------------------------------------------------
# Owns the folder second-ports. It has a file for each, with the first port and `alternates` or `temporary`.

# Sets FIRST_PORT and PORT_USAGE. It fails unless the installed firewall and proxy know the port as this folder does.
read_second_port() { # PORT
    read_file "$HERE/installer/second-ports/$1"
    read -r FIRST_PORT PORT_USAGE <<<"$FILE_TEXT"
    file_has_line "$ETC/second-ports/$1" "$FILE_TEXT"
}

ports_alternate() { file_has_line "$HERE/installer/second-ports/$2" "$1 alternates"; } # FIRST SECOND

report_second_ports() {
    local file
    for file in "$HERE"/installer/second-ports/*; do
        if [ -e "$file" ]; then report_item second-ports "${file##*/}"; fi
    done
}

# --- rendered units --------------------------------------------------------------------------------------------------
# Owns the questions about the text of the units in this folder, and of the installed units.

units() { # TARGETS on standard input: the names of the units among them
    sed -n "s|^$UNITS/\([^/]*\)\$|\1|p"
}

find_setting() { # NAME UNIT: sets SETTING to its values, each with a line break
    local line
    SETTING=''
    while IFS= read -r line; do
        if [[ $line == "$1="* ]]; then SETTING+=${line#*=}$'\n'; fi
    done <"$HERE/systemd/$2"
}

can_be_enabled() { # UNIT
    file_has_line "$ROOT$UNITS/$1" '[Install]' || file_has_line "$HERE/systemd/$1" '[Install]'
}

# What this folder runs in the chosen mode, a name on each line. Each stack has a unit, a compose file and a project of its name.
STARTED_STACKS='' STARTED_CONTAINERS=''
# The same with the jobs: their images, secrets and files have to be here.
NEEDED_STACKS='' NEEDED_CONTAINERS=''

read_stacks() {
    local job stack row
    STARTED_STACKS='' STARTED_CONTAINERS='' NEEDED_CONTAINERS=''
    find_units_of_stacks "$HERE/systemd/rancher-gen-$MODE.target"
    for stack in $STACK_UNITS; do stack=${stack#rancher-gen-} STARTED_STACKS+=${stack%.service}$'\n'; done
    NEEDED_STACKS=$STARTED_STACKS
    for job in $FOLDER_JOBS; do NEEDED_STACKS+=job@$job$'\n'; done
    for stack in $NEEDED_STACKS; do
        for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
            if [ "${row%% *}" != "$stack" ]; then continue; fi
            row=${row#* }
            NEEDED_CONTAINERS+=${row%% *}$'\n'
            if [[ $stack != job@* ]]; then STARTED_CONTAINERS+=${row%% *}$'\n'; fi
        done
    done
}

find_units_of_stacks() { # FILE of a mode's target: sets STACK_UNITS
    local line unit
    STACK_UNITS=''
    if [ ! -e "$1" ]; then return; fi
    while IFS= read -r line; do
        [[ $line == Wants=* ]] || continue
        for unit in ${line#Wants=}; do
            if [ "$unit" != rancher-gen-firewall.service ]; then STACK_UNITS+=" $unit"; fi
        done
    done <"$1"
}

find_compose_file() { # UNIT: sets COMPOSE_FILE, and fails if the unit has none
    local line
    COMPOSE_FILE=''
    [ -e "$UNITS/$1" ] || return 1
    while IFS= read -r line; do
        if [[ $line =~ ^ExecStop.*\ -f\ ([^ ]*)\  ]]; then COMPOSE_FILE=${BASH_REMATCH[1]} && return; fi
    done <"$UNITS/$1"
    return 1
}

compose_file_of() { if find_compose_file "$1"; then echo "$COMPOSE_FILE"; fi; } # UNIT

# Such a unit cannot reload its containers: they stop together and start together.
supervises() { # UNIT
    read_file "$UNITS/$1"
    [[ $FILE_TEXT != *$'\nExecReload='* ]]
}

waiting_unit_of() { echo "rancher-gen-waiting@${1#rancher-gen-}"; } # UNIT of a stack

waiting_containers() { sed -n 's/^    \[.*\]=//p' "$HERE/start.$1.sh" | tr -d "'"; } # STACK

# --- changes that may fail -------------------------------------------------------------------------------------------
# Owns the difference between "there was nothing to do" and a command that has not reached Docker.

attempt() { # COMMAND...: it is printed, and its failure means that there was nothing to do
    local told
    try_to_run "$@" || stop_if_unreached "$told"
}

is_unreached() { [[ ${1,,} =~ (cannot|failed\ to|trying\ to)\ connect\ to\ the\ docker|error\ during\ connect ]]; } # ERROR

stop_if_unreached() { if is_unreached "$1"; then DOCKER_ERROR=$1 docker_cannot_tell; fi; } # ERROR

# --- copies of containers --------------------------------------------------------------------------------------------
# Owns the creation of a container with the settings of another one. Docker's client has no command for that.
# Source: Docker Engine API, "Create a container", whose body has the Config and the HostConfig of `docker inspect`.

# With a dot and the name of a container: the one that is only copied, and never starts.
DRAFT=rancher-gen-draft

# `body` is that JSON. It has secrets, so it is on no disk and on no command line.
declare -A BLUEPRINT=()

read_blueprint() { # CONTAINER
    local id config host_config
    # With `.Id`, the client passes on the engine's own JSON, also the keys that it does not know.
    # shellcheck disable=SC2016 # Docker expands it
    ask_docker inspect --type=container -f '{{.Id}}|{{.Image}}|{{.Config.Image}}|{{index .Config.Labels "com.docker.compose.config-hash"}}|'\
'{{.HostConfig.LogConfig.Type}}|{{with .HostConfig.RestartPolicy}}{{or .Name "no"}}:{{.MaximumRetryCount}}{{end}}|'\
'{{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}
{{json .Config}}
{{json .HostConfig}}' "$1"
    {
        IFS='|' read -r id 'BLUEPRINT[image_id]' 'BLUEPRINT[image]' 'BLUEPRINT[hash]' 'BLUEPRINT[log_driver]' 'BLUEPRINT[policy]' 'BLUEPRINT[networks]'
        IFS= read -r config
        IFS= read -r host_config
    } <<<"$ANSWER"
    BLUEPRINT[policy]=${BLUEPRINT[policy]%:0}
    BLUEPRINT[body]="${config%\}},\"HostConfig\":$host_config}"
    # Without a `hostname`, Docker names a container after its id.
    replace_in_blueprint "\"Hostname\":\"${id:0:12}\"" '"Hostname":""'
}

# Within a string of JSON, each quote has a backslash. So no text of a user can look like a key with its value.
replace_in_blueprint() { # OLD NEW
    local body=${BLUEPRINT[body]} before
    before=${body%%"$1"*}
    if [ "$before" != "$body" ]; then BLUEPRINT[body]=$before$2${body:${#before}+${#1}}; fi
}

edit_blueprint() { # KEY TEXT
    if [[ ${BLUEPRINT[body]} =~ \""$1"\":\"[^\"]*\" ]]; then replace_in_blueprint "${BASH_REMATCH[0]}" "\"$1\":\"$2\""; fi
}

# The copy has no restart policy and no aliases. It prints the reason of a failure.
create_from_blueprint() { # NAME IMAGE
    local request answer network policy='"RestartPolicy":[{][^}]*[}]'
    replace_in_blueprint "\"Image\":\"${BLUEPRINT[image]}\"" "\"Image\":\"$2\""
    if [[ ${BLUEPRINT[body]} =~ $policy ]]; then replace_in_blueprint "${BASH_REMATCH[0]}" '"RestartPolicy":{"Name":"no"}'; fi
    # Before API 1.44, a new container can have only one network.
    edit_blueprint NetworkMode "${BLUEPRINT[networks]%% *}"
    # Docker gives a request up when its client has nothing more to send, so the pipe stays open.
    exec {request}<> <(:)
    printf 'POST /containers/create?name=%s HTTP/1.0\r\nHost: docker\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' \
        "$1" "${#BLUEPRINT[body]}" "${BLUEPRINT[body]}" 1>&"$request" 2>&- &
    answer=$(docker system dial-stdio <&"$request" 2>&1)
    exec {request}<&-
    if [[ $answer != *'HTTP/1.'?' 201 '* ]]; then echo "$answer" && return 1; fi
    for network in ${BLUEPRINT[networks]#* }; do docker network connect "$network" "$1" || return; done
}

# Owns the format of `docker inspect` that defines a build. Any change of its output voids the builds in the history of each cluster.
# Versions of Docker differ in the order of keys, and in whether they print empty values. Docker 1.10 lists no layers.
# Docker before 25 drops StartInterval. The labels that are left out say when and with which program the image was built.
# `rancher-gen deploy` reads the texts in single quotes too, for the images that it builds.
# shellcheck disable=SC2016 # Docker expands it
BUILD_FORMAT='{{with index . "RootFS"}}{{or (index . "Layers") (index $ "Id")}}{{else}}{{index . "Id"}}{{end}}{{with index . "Config"}}'\
'{{with index . "User"}} User={{printf "%+q" .}}{{end}}'\
'{{with index . "Env"}} Env={{printf "%+q" .}}{{end}}'\
'{{with index . "Entrypoint"}} Entrypoint={{printf "%+q" .}}{{end}}'\
'{{with index . "Cmd"}} Cmd={{printf "%+q" .}}{{end}}'\
'{{with index . "WorkingDir"}} WorkingDir={{printf "%+q" .}}{{end}}'\
'{{with index . "StopSignal"}} StopSignal={{printf "%+q" .}}{{end}}'\
'{{with index . "Shell"}} Shell={{printf "%+q" .}}{{end}}'\
'{{range $key, $_ := index . "ExposedPorts"}} ExposedPorts={{printf "%+q" $key}}{{end}}'\
'{{range $key, $_ := index . "Volumes"}} Volumes={{printf "%+q" $key}}{{end}}'\
'{{range $key, $value := index . "Healthcheck"}}{{if eq $key "Test" "Interval" "Timeout" "Retries"}}'\
' {{$key}}={{printf "%+q" $value}}{{end}}{{end}}{{range $key, $value := index . "Labels"}}'\
'{{if not (eq $key "org.opencontainers.image.created" "org.label-schema.build-date" "com.docker.compose.version")}}'\
' {{printf "%+q=%+q" $key $value}}{{end}}{{end}}{{end}}'

# --- the state of containers -----------------------------------------------------------------------------------------
# Owns the state of containers as it was last read from Docker.

# A start of `docker` costs as much as thirty small programs, so one call reads many containers.
# By the name of a container: its state when `look_at` last read it, or nothing if it did not exist.
declare -A FACTS=()

# The seconds after which an earlier restart is forgotten.
CRASH_MEMORY=300

# `index` makes Docker use the engine's own JSON, where a key can be missing. Docker before 1.12 has no `Health`.
FACTS_FORMAT='{{.Name}}|{{.Id}}|{{.Config.Image}} {{.Image}}|{{.State.Pid}}|{{.RestartCount}}|'\
'{{with index .State "Health"}}{{.Status}}{{end}}|{{range .Mounts}}{{with index . "Name"}} {{.}}{{end}}{{end}}|'\
'{{.State.Running}}|{{.State.Restarting}}|{{.State.ExitCode}}|{{.HostConfig.RestartPolicy.Name}}|{{.State.StartedAt}}|'\
'{{.State.OOMKilled}}|{{.State.Error}}'

# It fails if Docker cannot tell, and then forgets these containers.
look_at() { # NAMES of containers and processes
    local name containers=()
    for name; do
        if ! is_process "$name"; then FACTS[$name]='' containers+=("$name"); fi
    done
    if [ -z "${containers[*]-}" ]; then return; fi
    try_docker inspect --type=container -f "$FACTS_FORMAT" "${containers[@]}" # never empty
    if [ "$?" = 2 ]; then
        for name in "${containers[@]}"; do unset "FACTS[$name]"; done # never empty
        return 1
    fi
    keep_facts "$@"
}

keep_facts() { # CONTAINERS, with an ANSWER that has lines in FACTS_FORMAT
    local name line
    while IFS='|' read -r name line; do
        if [[ $name == /?* && " $* " == *" ${name#/} "* ]]; then FACTS[${name#/}]=$line; fi
    done <<<"$ANSWER"
}

has_looked_at() { [ -n "${FACTS[$1]+set}" ]; } # CONTAINER

# Sets FACT to the state of a container, and fails if it does not exist. It asks Docker only if `look_at` has not.
declare -A FACT=()

facts_of() { # CONTAINER
    has_looked_at "$1" || look_at "$1" || docker_cannot_tell
    IFS='|' read -r 'FACT[id]' 'FACT[image]' 'FACT[pid]' 'FACT[restarts]' 'FACT[health]' 'FACT[volumes]' 'FACT[running]' \
        'FACT[restarting]' 'FACT[code]' 'FACT[policy]' 'FACT[started]' 'FACT[out_of_memory]' 'FACT[error]' <<<"${FACTS[$1]-}"
    FACT[image_id]=${FACT[image]#* } FACT[image]=${FACT[image]% *}
    [ -n "${FACTS[$1]-}" ]
}

name_of() { # ID
    ask_docker inspect -f '{{.Name}}' "$1" && echo "${ANSWER#/}"
}

in_project() { # PROJECT: the ids of its containers
    local label
    # docker-compose before 1.21 leaves out the dashes.
    for label in "$1" "${1//-/}"; do print_from_docker ps -aq --filter "label=com.docker.compose.project=$label"; done
}

# Docker keeps only its last 256 events.
previous_run_of_container() { # ID
    local now
    printf -v now '%(%s)T' -1
    print_from_docker events --since "$((now - 2 * CRASH_MEMORY))" --until "$now" -f "container=$1" -f event=start -f event=die \
        --format '{{.Time}} {{.Action}}' |
        awk '$2 == "start" { start = $1 } $2 == "die" && start { seconds = $1 - start } END { print seconds }'
}

# Prints a line for each client and server that exists: name, id, start time and addresses.
read_addresses() {
    # shellcheck disable=SC2048,SC2086 # names of containers
    print_from_docker inspect --type=container -f '{{.Name}} {{.Id}} {{.State.StartedAt}}{{range .NetworkSettings.Networks}}'\
'{{with index . "IPAddress"}} {{.}}{{end}}{{with index . "GlobalIPv6Address"}} {{.}}{{end}}{{end}}' ${CLIENTS[*]} |
        sed -n 's|^/||p' | sort -u
}

# Prints nothing for a container in the network of its node.
address_of_container() { # CONTAINER
    print_from_docker inspect --type=container -f '{{range .NetworkSettings.Networks}}{{with index . "IPAddress"}}{{println .}}{{end}}{{end}}' "$1" | head -n 1
}

has_anonymous_volume() { facts_of "$1" && [[ "${FACT[volumes]} " =~ \ [0-9a-f]{64}\  ]]; } # CONTAINER

anonymous_volumes() { # CONTAINER
    local volume
    facts_of "$1" || return
    for volume in ${FACT[volumes]}; do
        if [[ $volume =~ ^[0-9a-f]{64}$ ]]; then echo "$volume"; fi
    done
}

container_log() { docker logs --tail 12 "$1" 2>&1; } # CONTAINER

run_in_container() { timeout -k 1 "$1" docker exec "${@:2}"; } # SECONDS CONTAINER COMMAND...

# Each driver of Docker names a container's control group after its id. A process that has ended has no memory.
runs_in_container() { # PID ID
    { read_file "/proc/$1/cgroup" && [[ $FILE_TEXT == *"$2"* ]] && find_kibibytes VmSize "/proc/$1/status"; } 2>/dev/null
}

process_runs() { [ -e "/proc/$1" ]; } # PID

# Sets KIBIBYTES to the memory of a container without caches. If the kernel does not count that, its first process stands for it.
find_used_memory() { # PID
    local controllers group key value
    while IFS=: read -r _ controllers group; do
        [[ $controllers =~ ^(memory)?$ && -e /sys/fs/cgroup/$controllers$group/memory.stat ]] || continue
        while read -r key value; do
            if [[ $key == anon || $key == total_rss ]]; then KIBIBYTES=$((value / 1024)) && return; fi
        done <"/sys/fs/cgroup/$controllers$group/memory.stat"
    done 2>/dev/null <"/proc/$1/cgroup"
    find_kibibytes RssAnon "/proc/$1/status"
}

find_kibibytes() { # KEY FILE in /proc: sets KIBIBYTES
    read_file "$2"
    [[ $FILE_TEXT =~ $1:[[:space:]]*([0-9]+) ]] && KIBIBYTES=${BASH_REMATCH[1]}
}

# Docker asks at intervals, the first time after the first interval. This asks at once, and prints the output.
run_check_of_image() { # CONTAINER
    local check
    try_docker inspect -f '{{range .Config.Healthcheck.Test}}{{println .}}{{end}}' "$1" || { echo "$DOCKER_ERROR" && return 1; }
    mapfile -t check <<<"$ANSWER"
    case ${check[0]-} in
    CMD) check=("${check[@]:1}") ;;
    CMD-SHELL) check=(sh -c "$(printf '%s\n' "${check[@]:1}")") ;;
    esac
    run_in_container 30 "$1" "${check[@]}" 2>&1 # never empty
}

# --- disks and folders -----------------------------------------------------------------------------------------------
# Owns the questions about mounts, and about the contents of a folder.

FSTAB=/etc/fstab
MOUNT_UNITS=/etc/systemd/system

# Folders do not count, because Docker creates them for the mounts inside a mount.
is_empty() { # PATH
    local found
    if [ ! -e "$1" ]; then return 0; fi
    found=$(find -H "$1" -name lost+found -prune -o ! -type d -print -quit 2>/dev/null) && [ -z "$found" ]
}

# Succeeds if a folder has a file that was written after some time, and was copied here later with its times.
# A service that starts anew writes its files after their birth, and the files of an image have whole seconds.
has_copied_files() { # PATH SECONDS since 1970
    find -H "$1" -type f -newermt "@$2" -print0 2>/dev/null | TZ=UTC xargs -0r stat -c '%y|%w' 2>/dev/null |
        awk -F'|' '$1 !~ /\.000000000/ && $2 ~ /^[0-9]/ && $1 < $2 { found = 1 } found || NR == 1000 { exit } END { exit !found }'
}

# The mount points that a boot should fill, a line each.
mount_points_of_fstab() {
    local source target options
    if [ ! -e "$FSTAB" ]; then return; fi
    while read -r source target _ options _ || [ -n "$source" ]; do
        target=${target//\\040/ }
        if [[ $source != '#'* && ,$options, != *,noauto,* ]]; then echo "${target%/}"; fi
    done <"$FSTAB"
}

# Only an enabled unit has a link in such a folder.
mount_points_of_units() {
    sed -n 's|/*[[:space:]]*$||; s|^[[:space:]]*Where[[:space:]]*=[[:space:]]*||p' "$MOUNT_UNITS"/*.{wants,requires}/*.{mount,automount} 2>/dev/null
}

# Prints such a mount point that contains a path, and fails unless nothing is mounted there. If that is unknown, the data waits too.
missing_mount_of() { # PATH
    local path target
    if [ -z "$1" ]; then return 1; fi
    path=$(readlink -m "$1")
    while IFS= read -r target; do
        if [[ $target == /* && $path/ == "$target"/* ]] && ! mountpoint -q "$target"; then echo "$target" && return; fi
    done < <(mount_points_of_fstab; mount_points_of_units)
    return 1
}

# `mount` reads only fstab, and systemctl finds the unit of a path.
command_to_mount() { # MOUNT-POINT
    if has_line "$(mount_points_of_fstab)" "$1"; then printf 'mount %q' "$1"; else printf 'systemctl start %q' "$1"; fi
}

# It needs no answer from Docker.
docker_root() { sed -n 's/.*"data-root" *: *"\([^"]*\)".*/\1/p' "$DAEMON" 2>/dev/null | grep . || echo /var/lib/docker; }

# Prints the mount point of the disk that Docker's own folder is missing with.
missing_mount_of_docker() {
    local root
    root=$(docker_root)
    is_empty "$root" && missing_mount_of "$root"
}

# Fails if a disk with one of these files has not answered in time. No signal ends such a wait, so its process keeps none of our output.
disks_answer() { # SECONDS FILES
    local file
    read -rt "$1" _ < <(
        exec 2>/dev/null 4>&- 5>&- 8>&- </dev/null
        for file in "${@:2}"; do
            # This writes the inode, and changes neither the content nor the time of the file.
            if [ -f "$file" ]; then touch --no-create --reference="$file" "$file" && sync "$file"; fi
        done
        echo
    )
}

# --- Docker ----------------------------------------------------------------------------------------------------------
# Owns the one way to ask it. A question has three results: an answer, "there is no such thing", and "cannot tell".

# A call of `docker` would start it again through its socket, although an administrator has stopped it.
docker_is_stopped() {
    [ -z "${DOCKER_HOST-}" ] && [ "${DOCKER_STATE-}" != answers ] && ! systemctl -q is-active docker.service && systemctl -q is-active docker.socket
} 2>/dev/null

# After the first question, `answers` or `silent`. DOCKER_ERROR has the message of the last call that has failed.
DOCKER_STATE='' DOCKER_ERROR=''

# These errors are answers: the object does not exist, or this Docker is too old to know a field or an option.
DOCKER_LACKS='no such (object|container|image|volume|network)|(:|network .*) not found$|template pars|flag provided but not|unknown (shorthand )?flag'
# So are these: a power loss has taken the object's files.
DOCKER_LACKS+='|(rwlayer|/overlay2/).*(no such file|invalid argument|nil)|layer does not exist|devmapper: unknown device'

only_lacks() { # ERRORS
    local line code=1
    while IFS= read -r line; do
        # For example about the user's config.json.
        if [[ $line == warning* || $line == *' level=warning '* ]]; then continue; fi
        if [[ $line =~ $DOCKER_LACKS ]]; then code=0; elif [[ $line =~ error|cannot|failed ]]; then return 1; fi
    done <<<"${1,,}"
    return "$code"
}

# Like `try_docker`, for one start of the program.
call_docker() { # ARGUMENTS
    local output errors code separator=$'\036'
    ANSWER=''
    output=$({ errors=$(exec 2>&1 >&3 3>&- && docker "$@"); } 3>&1; printf '\036%s\036%s' "$?" "$errors")
    errors=${output##*"$separator"} output=${output%"$separator"*} code=${output##*"$separator"}
    if [ "$code" != 0 ]; then
        DOCKER_ERROR=${errors:-\`docker $1\` has ended with exit code $code}
        if ! only_lacks "$errors"; then DOCKER_STATE=silent && return 2; fi
    fi
    DOCKER_STATE=answers ANSWER=${output%"$separator"*}
    while [[ $ANSWER == *$'\n' ]]; do ANSWER=${ANSWER%$'\n'}; done
    [ "$code" = 0 ]
}

# Sets ANSWER. Returns 1 if an object or Docker itself does not exist, with the other objects in ANSWER. Returns 2 if it cannot tell.
try_docker() { # ARGUMENTS
    local code=0 argument missing others=()
    if ! command -v docker >/dev/null; then ANSWER='' && return 1; fi
    call_docker "$@" || code=$?
    missing=${DOCKER_ERROR##* }
    # An old client stops at the first missing object. A new one goes on, and reports each.
    if [[ $code != 1 || $1 != inspect || $missing == "${*: -1}" || ${DOCKER_ERROR,,} == *'no such '*'no such '* ]]; then return "$code"; fi
    for argument; do
        if [ "$argument" != "$missing" ]; then others+=("$argument"); fi
    done
    if [ "${#others[@]}" = "$#" ]; then return 1; fi
    try_docker "${others[@]}" # never empty
    if [ "$?" = 2 ]; then return 2; else return 1; fi
}

docker_cannot_tell() { cannot_tell "Docker does not answer, so nothing more was changed. Run this again when \`docker ps\` works. Docker says: $DOCKER_ERROR"; }

# Like `try_docker`, but a missing answer ends the run.
ask_docker() { # ARGUMENTS
    try_docker "$@"
    case $? in
    2) docker_cannot_tell ;;
    1) return 1 ;;
    esac
}

# Prints the answer. It prints nothing for an object that does not exist.
print_from_docker() { # ARGUMENTS
    ask_docker "$@"
    if [ -n "$ANSWER" ]; then printf '%s\n' "$ANSWER"; fi
}

docker_has() { # container|image|volume|network NAMES
    case $1 in
    container | image) ask_docker inspect "--type=$1" "${@:2}" ;;
    *) ask_docker "$1" inspect "${@:2}" ;;
    esac
}

container_runs() { ask_docker inspect --type=container -f '{{.State.Running}}' "$1" && [ "$ANSWER" = true ]; } # NAME

# Succeeds if Docker's silence is explained: it does not run, and so no container of it can be asked for.
docker_is_down() { ! unit_is_active docker.service; }

# --- the engine ------------------------------------------------------------------------------------------------------
# Owns the questions whether Docker can be asked, and about its settings.

# Fails if Docker is missing or down, which an installation can repair.
engine_answers() {
    has_engine || return 1
    if [ "$DOCKER_STATE" = answers ]; then return 0; fi
    try_docker ps -q
    case $? in
    0) return 0 ;;
    2) docker_is_down || docker_cannot_tell ;;
    esac
    return 1
}

# Like `engine_answers`. A report also goes on if Docker runs and fails, and it never starts Docker through its socket.
can_ask_docker() {
    if ! is_report; then
        engine_answers
        return
    fi
    has_engine && [ "$DOCKER_STATE" != silent ] && ! docker_is_stopped && { [ "$DOCKER_STATE" = answers ] || try_docker ps -q; }
}

# Prints nothing if this version of Docker cannot print single fields.
docker_setting() { print_from_docker info -f "{{.$1}}"; } # FIELD

# --- the contents of folders -----------------------------------------------------------------------------------------
# Owns their comparison, their archives and their owners.

has_files() { # FOLDER
    local found
    [ -d "$1/" ] || return 1
    found=$(find "$1/" -mindepth 1 -maxdepth 1 ! -name lost+found -print -quit 2>&1) || cannot_tell "$1 cannot be read, so nothing more was changed: $found"
    [ -n "$found" ]
}

# A volume that cannot be looked into can have some.
has_contents() { # FOLDER|VOLUME
    local path
    path=$(locate_data "$1") || return 0
    [ -n "$path" ] && has_files "$path"
}

# Extended attributes include ACLs and capabilities. The label of SELinux follows from the policy of each node.
ATTRIBUTES=(--xattrs '--xattrs-include=*' --xattrs-exclude=security.selinux)

# Lists the entries that a copy has. tar skips sockets, and lost+found belongs to the file system.
entries() ( # PATH EXPRESSION of find
    cd "$1" && find . -path ./lost+found -prune -o ! -type s "${@:2}" | sort -z
)

# It changes with each write, and needs no file to be read.
fingerprint() { entries "$1" -printf '%p %s %C@\0' | sha256sum | cut -d' ' -f1; } # PATH

# The users of a package have other numbers on each node, so owners do not count.
checksum() ( # PATH
    set -o pipefail
    { entries "$1" -printf '%p %y %m %l\0' && entries "$1" -type f -print0 | (cd "$1" && xargs -0r sha256sum); } | sha256sum | cut -d' ' -f1
)

# `sync -f` also reports the errors of delayed writes. Before coreutils 8.24, only `sync` exists.
sync_disk_of() { if sync --help | grep -qe --file-system; then sync -f "$1"; else sync; fi; } # FOLDER

unpack() { # PATH OWNERS
    local told
    # tar only warns if the file system cannot hold an attribute.
    if ! told=$(mkdir -p "$1" && tar -C "$1" "$2" "${ATTRIBUTES[@]}" -xpf - 2>&1) || [[ $told == *'Cannot set'* ]]; then # never empty
        head -n 5 <<<"$told" >&2
        return 1
    fi
    sync_disk_of "$1/"
}

# Gives a folder the contents of its scratch copy. A mount point cannot be renamed, so its contents are copied.
exchange_folder() { # PATH COPY ASIDE
    if mountpoint -q "$1"; then
        is_empty "$1" || { cp -aT "$1" "$3.partial" && sync && mv -T "$3.partial" "$3" && sync; } || { rm -rf "$3.partial" && return 1; }
        remove_partial_copy "$1" && cp -aT "$2" "$1" && rm -rf "$2"
    else
        { [ ! -e "$1" ] || rmdir "$1" 2>/dev/null || mv -T "$1" "$3"; } && mv -T "$2" "$1"
    fi && sync
}

# The original of an incomplete copy is on the sending node, and no service has used the copy.
remove_partial_copy() { change find "$1/" -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -rf {} +; } # PATH

can_write() { # UID:GID FOLDER
    local uid gid mode
    read -r uid gid mode < <(stat -c '%u %g %A' "$2")
    if [ "$uid" = "${1%:*}" ]; then
        [[ $mode == ??w* ]]
    elif [ "$gid" = "${1#*:}" ]; then
        [[ $mode == ?????w* ]]
    else
        [[ $mode == ????????w* ]]
    fi
}

id_of() { # passwd|group NAME
    case $2 in
    *[!0-9]*) if live; then getent "$1" "$2"; else grep -s "^$2:" "$ROOT/etc/$1"; fi | cut -d: -f3 | grep . ;;
    *) echo "$2" ;;
    esac
}

numeric_owner() { # USER[:GROUP]
    local user group
    if [[ $1 =~ ^[0-9]+:[0-9]+$ ]]; then echo "$1" && return; fi
    IFS=: read -r user group <<<"$1"
    user=$(id_of passwd "$user") && group=$(id_of group "${group:-0}") && echo "$user:$group"
}

# --- HAProxy ---------------------------------------------------------------------------------------------------------
# Owns the questions to its socket, and about its processes.

# Source of the commands and their columns: HAProxy Management Guide 2.6, "Unix Socket commands".
# Shares: HAPROXY_SOCKET
HAPROXY_SOCKET=/run/haproxy.sock

# Bash cannot open a Unix socket. Debian and Ubuntu always have Perl, and systems with dnf have Python.
# A command can contain a private key, so it is on no command line.
ask_haproxy() { # COMMAND
    if [ -e /etc/debian_version ] || perl -e 1 2>/dev/null; then
        # Loading the module Socket would take most of the time. On Linux, AF_UNIX and SOCK_STREAM are both 1.
        perl -e '$SIG{ALRM} = sub { exit 124 }; alarm 10; socket(S, 1, 1, 0) && connect(S, pack("S Z108", 1, shift)) or exit 1;
            syswrite(S, join("", <STDIN>)); print while <S>' "$HAPROXY_SOCKET"
    else
        timeout 10 "$(command -v python3 || echo /usr/libexec/platform-python)" -c 'import socket, sys
with socket.socket(socket.AF_UNIX) as s:
    s.connect(sys.argv[1])
    s.sendall(sys.stdin.buffer.read())
    print(s.makefile().read())' "$HAPROXY_SOCKET" 2>/dev/null
    fi <<<"$1"
}

HAPROXY_CONFIG=/etc/haproxy/haproxy.cfg

# Prints BACKEND/SERVER and the address of each target, then `in` if it gets new clients, and else `out`.
# The server for the second port of a site counts as a part of the first one.
haproxy_targets() {
    ask_haproxy 'show servers state' | awk '$1 != "#" && NF > 6 {
            sub(/:second$/, "", $4); target = $2 "/" $4 " " $5
            if (!(target in state)) { order[++count] = target; state[target] = "out" }
            if ($6 == 2 && $7 == 0) state[target] = "in"
        }
        END { for (i = 1; i <= count; i++) print order[i], state[order[i]] }'
}

# Anticipates the next health checks, which also undo it if it is wrong. The old port can be `-`.
# Returns 1 if HAProxy does not answer, and 2 if it has a server for an old port and none for the new one.
switch_servers() { # ADDRESS:OLD-PORT:NEW-PORT of each target
    local servers lines line
    servers=$(ask_haproxy 'show servers state') || return 1
    lines=$(commands_of_switches "$@" <<<"$servers") || return 2
    while IFS= read -r line; do
        if [ -n "$line" ]; then ask_haproxy "${line%;}" >/dev/null || return 1; fi
    done <<<"$lines"
}

# Prints lines that fit into the buffer of HAProxy. The way through `maint` closes the idle connections, and would also end a drain.
commands_of_switches() { # SWITCHES, with the state of the servers on standard input
    awk -v switches="$*" '
        { set = "set server " $2 "/" $4
          up[$5, $19] = up[$5, $19] set " health up;"
          down[$5, $19] = down[$5, $19] ($7 == 0 ? set " state maint;" set " state ready;" : "") set " health down;" }
        END {
            for (i = split(switches, all, " "); i > 0; i--) {
                split(all[i], part, ":")
                new = up[part[1], part[3]]; old = down[part[1], part[2]]
                if (new == "" && old != "") exit 1
                line = line new old
                if (i == 1 || length(line) > 4000) { print line; line = "" }
            }
        }'
}

set_target() { # BACKEND/SERVER drain|ready
    local answer state=$2
    # A drained target still gets the clients that have its cookie. In the state `maint` it gets none, and keeps its sessions.
    if [ "$state" = drain ] && is_sticky "${1%/*}"; then state=maint; fi
    answer=$(change ask_haproxy "set server $1 state $state;set server $1:second state $state") || return
    # Most targets have no second server.
    answer=${answer/No such server./}
    [ -z "${answer//$'\n'/}" ]
}

is_sticky() { # BACKEND
    awk -v name="$1" '$1 == "backend" { inside = $2 == name } inside && $1 == "cookie" { found = 1 } END { exit !found }' /etc/haproxy/haproxy.cfg 2>/dev/null
}

# Messages leave out the backend that gets the requests while no target of another backend passes its check.
is_fallback() { [[ $1 == *:busy/* ]]; } # BACKEND/SERVER

# After a reload, the earlier process serves one more request of each idle client. No drain reaches it, and `show stat` lacks its sessions.
# Once the idle clients have timed out, it has only tunnels, which get no other target.
has_old_processes() { # SECONDS that a request may take
    local worker master age idle pattern=$'\nPid: ([0-9]+).*\nUptime_sec: ([0-9]+)'
    [[ $(ask_haproxy 'show info') =~ $pattern ]] || return
    worker=${BASH_REMATCH[1]} age=${BASH_REMATCH[2]}
    read -r _ _ _ master _ 2>/dev/null <"/proc/$worker/stat" || return
    # This is the usual case. Not every kernel has the file.
    if file_has_line "/proc/$master/task/$master/children" "$worker "; then return 1; fi
    idle=$(sed -n 's/^ *timeout http-keep-alive \([0-9]*\)ms$/\1/p' /etc/haproxy/haproxy.cfg | sort -n | tail -n1)
    [ "${age:-0}" -le "$((${idle:-0} / 1000 + $1))" ] || return
    grep -qsx haproxy "/proc/$master/comm" && grep -lsx "PPid:$TAB$master" /proc/[0-9]*/status | grep -qv "^/proc/$worker/"
}

haproxy_process() { ask_haproxy 'show info' | sed -n 's/^Pid: //p'; }

has_other_target() { # BACKEND/SERVER TARGETS
    awk -v own="$1" -v backend="${1%/*}/" '$1 != own && index($1, backend) == 1 && $3 == "in" { found = 1 } END { exit !found }' <<<"$2"
}

# --- builds of images ------------------------------------------------------------------------------------------------
# Owns the builds of this node as they were last read from Docker.
#
# A build is a digest of an image's layers and of the settings that its containers get. Docker's own id cannot serve:
# it covers the time of creation, and differs between the classic store and that of containerd.

# By Docker's id of an image: its build. By a short name: that id. By a build: the name under which a registry has it.
declare -A BUILD_OF=() ID_BY_NAME=() SOURCE_OF=()

find_repository() { # IMAGE: sets REPOSITORY_NAME
    REPOSITORY_NAME=${1%@*}
    if [[ ${REPOSITORY_NAME##*/} == *:* ]]; then REPOSITORY_NAME=${REPOSITORY_NAME%:*}; fi
}

repository_of() { find_repository "$1" && echo "$REPOSITORY_NAME"; } # IMAGE

# Sets SHORT_NAME to the form in which Docker lists a name.
shorten() { # IMAGE
    SHORT_NAME=${1#docker.io/} SHORT_NAME=${SHORT_NAME#index.docker.io/} SHORT_NAME=${SHORT_NAME#library/}
    case ${SHORT_NAME##*/} in
    *:*@*) SHORT_NAME=$(repository_of "$SHORT_NAME")@${1#*@} ;;
    *:*) ;;
    *) SHORT_NAME+=:latest ;;
    esac
}

# Sets IMAGE_ID, and fails if the node does not have the image.
find_image() { # IMAGE
    shorten "$1"
    IMAGE_ID=${ID_BY_NAME[$SHORT_NAME]-}
    [ -n "$IMAGE_ID" ]
}

# Sets IMAGE_ID and FACT, and fails if the container or its image does not exist.
find_image_of() { # CONTAINER
    facts_of "$1" && IMAGE_ID=${FACT[image_id]} && [ -n "${BUILD_OF[${IMAGE_ID:-none}]-}" ]
}

# Sets IMAGE_ID, and fails if the node does not have the build.
find_build() { # BUILD
    for IMAGE_ID in "${!BUILD_OF[@]}"; do
        if [ "${BUILD_OF[$IMAGE_ID]}" = "$1" ]; then return 0; fi
    done
    return 1
}

add_tag() { # ID NAME
    local told
    change_quietly docker tag "$1" "$2" || die "the image $1 cannot be tagged as $2: $told"
    shorten "$2"
    ID_BY_NAME[$SHORT_NAME]=$1
}

IMAGE_FORMAT='image|{{index . "Id"}}|{{range index . "RepoTags"}}{{.}} {{end}}{{range index . "RepoDigests"}}{{.}} {{end}}|'$BUILD_FORMAT

forget_images() { BUILD_OF=() ID_BY_NAME=() SOURCE_OF=(); }

read_images() { # NAMES or IDS
    if [ "$#" = 0 ]; then return; fi
    ask_docker inspect --type=image -f "$IMAGE_FORMAT" "$@"
    keep_images
}

keep_images() { # with an ANSWER that has lines in IMAGE_FORMAT
    local kind id names contents name build
    while IFS='|' read -r kind id names contents; do
        if [[ $kind != image || -z $contents ]]; then continue; fi
        if [ -z "${BUILD_OF[$id]-}" ]; then find_digest_of "$contents" && BUILD_OF[$id]=$DIGEST; fi
        build=${BUILD_OF[$id]}
        for name in $names; do
            shorten "$name"
            ID_BY_NAME[$SHORT_NAME]=$id
            # Of several repositories, other nodes can read the one that the topology names.
            if [[ $name == *@* && (-z ${SOURCE_OF[$build]-} || "${CONTAINERS[*]-} " == *" ${name%@*}"[:@\ ]*) ]]; then SOURCE_OF[$build]=$name; fi
        done
    done <<<"$ANSWER"
}

# A loaded image has no name yet.
arrived_images() { # NAMES
    local name
    {
        print_from_docker images -aq --no-trunc -f dangling=true
        for name in $1; do print_from_docker inspect --type=image -f '{{.Id}}' "$name"; done
    } | sort -u
}

# From version 29.1.2 on, `docker inspect` describes an image in the store of containerd also if its layers are missing.
# The archive of such an image has only its manifest.
has_all_layers() { # ID
    local layers blobs
    [[ $(docker_setting DriverStatus) == *io.containerd.snapshotter* ]] || return 0
    layers=$(print_from_docker inspect --type=image -f '{{range .RootFS.Layers}}{{println .}}{{end}}' "$1" | sort -u | grep -c .)
    blobs=$(docker save "$1" | tar -tf - | grep -c '^blobs/sha256/.')
    # The manifest and the configuration are blobs too.
    [ "$blobs" -ge "$((layers + 2))" ]
}

pull_image() { HOME=/root docker pull "$1" >/dev/null; } # IMAGE

# Prints Docker's id, and fails if the node does not have the image.
id_of_image() { ask_docker inspect --type=image -f '{{.Id}}' "$1" && echo "$ANSWER"; } # IMAGE

# `docker save` compares the files of an image with their checksums. It also fails with Docker, so that is asked next.
is_damaged() { ! docker save "$1" >/dev/null 2>&1 && docker_has image "$1"; } # IMAGE

print_image() ( # ID
    set -o pipefail && docker save "$1" | gzip -1
)

# Prints a list in JSON for each image.
layers_of_images() {
    local ids
    ids=$(print_from_docker images -q | sort -u)
    # shellcheck disable=SC2086
    if [ -n "$ids" ]; then print_from_docker inspect --type=image -f '{{json .RootFS.Layers}}' $ids; fi
}

# --- the scripts of a product for its members ------------------------------------------------------------------------
# Owns the way in which they run beside a host process.

# The process controls its variables, so they take effect only after the change to its user. They are on no command line.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
run_beside_process() { # UNIT SECONDS SCRIPT MEMBER ADDRESS
    local pid owner
    pid=$(property "$1" MainPID)
    owner=$(stat -c %u:%g "/proc/${pid:-0}" 2>/dev/null) || { echo "$1 does not run" >&2 && return 1; }
    timeout -k 1 "$2" chroot "--userspec=$owner" / env -i "PATH=$PATH" bash -c 'while IFS= read -rd "" variable; do export "$variable"; done 2>/dev/null
        ARGUMENTS=$(tr "\0" "\n" <"/proc/$0/cmdline") MEMBER=$2 ADDRESS=$3 exec sh -ec "$1"' "$pid" "${@:3}" <"/proc/$pid/environ"
}

# Prints the data folder that a PostgreSQL of this machine has written last.
newest_postgresql_folder() {
    local path newest=''
    for path in /var/lib/postgresql/*/*/global/pg_control; do
        if [ "$path" -nt "$newest" ]; then newest=$path; fi
    done
    [ -n "$newest" ] && echo "${newest%/global/pg_control}"
}

# A full disk ends etcd too, but a new membership would not help there.
has_just_panicked() { # UNIT
    local lines
    lines=$(journalctl -q -u "$1" --since=-20s -o cat 2>/dev/null)
    [[ $'\n'$lines == *$'\npanic: '* && $lines != *'no space left'* ]]
}

# --- the tunnel to the other nodes -----------------------------------------------------------------------------------
# Owns the one way to ask `ip`, `wg` and mesh.sh about it. In a reason, the output of other programs follows the first colon.

# Sets ANSWER to the output, or fails and sets it to the reason. It returns 2 if the program hangs, and 1 for its failure.
try_network() { # ip|wg ARGUMENTS
    local seconds=10 code=0
    ANSWER=$(output_or_error timeout "$seconds" "$@") || code=$?
    if [ "$code" = 0 ]; then return 0; fi
    if [ "$code" = 124 ]; then ANSWER="no answer within $seconds s"; fi
    ANSWER="\`$*\` has failed, so the state of the mesh is unknown: ${ANSWER:-exit code $code}"
    if [ "$code" = 124 ]; then return 2; else return 1; fi
}

ask_network() { try_network "$@" || cannot_tell "$ANSWER"; } # ip|wg ARGUMENTS

# Returns 0 for yes and 1 for no, and sets ANSWER to the output. If mesh.sh cannot tell, it returns 2 and sets the reason.
try_mesh() { # COMMAND that runs mesh.sh
    local code=0
    ANSWER=$(output_or_error "$@") || code=$?
    if [ "$code" -le 1 ]; then return "$code"; fi
    if [[ $ANSWER == *'mesh.sh: '* ]]; then
        ANSWER=${ANSWER##*mesh.sh: }
    else
        ANSWER="mesh.sh has ended with the exit code $code${ANSWER:+: $ANSWER}"
    fi
    return 2
}

# Prints the standard error only after a failure, so that a warning cannot pass for an answer.
output_or_error() { # COMMAND...
    local error code=0
    { error=$("$@" 2>&1 >&3) || code=$?; } 3>&1
    if [ "$code" != 0 ]; then printf '%s\n' "$error"; fi
    return "$code"
}

last_error_of_mesh() { # UNIT
    local unit=$1
    journalctl --quiet --output cat --unit "$unit" --lines 20 | sed -n 's/^mesh.sh: //p' | tail -n 1
}

# --- the MTU of this node -----------------------------------------------------------------------------------------------
# Owns the size of packets that containers may send, for guard.sh. Docker's default is 1500 on any node.

# Prints the smallest MTU on the way to the other nodes and to the internet. It fails if that is not below Docker's default.
small_mtu() {
    local device mtu smallest=1500 address
    # Before a stand-in starts, the script runs from the new folder, where it is below `installer`.
    address=$(sed -n "s/^ADDRESSES=['\"]*\([0-9.]*\).*/\1/p" "${HERE%/installer}/iptables/firewall.conf" 2>/dev/null)
    while read -r device; do
        if read -r mtu 2>/dev/null <"/sys/class/net/$device/mtu" && [ "$mtu" -lt "$smallest" ]; then smallest=$mtu; fi
    done < <(
        ip -4 -o route show default | sed -n 's/.* dev \([^ ]*\).*/\1/p'
        if [ -n "$address" ]; then ip -o addr show to "$address" | awk '{ print $2 }'; fi
    )
    [ "$smallest" -lt 1500 ] && echo "$smallest"
}

# Most nodes have no such interface at all, which needs no process to find out.
has_small_mtu() {
    local file mtu
    for file in /sys/class/net/*/mtu; do
        if read -r mtu 2>/dev/null <"$file" && [ "$mtu" -lt 1500 ]; then return 0; fi
    done
    return 1
}

# --- all containers of this host -------------------------------------------------------------------------------------
# Owns their list with their mounts, ports and networks, as it was last read from Docker.

declare -A NAME_OF=() RUNS=() RETURNS=() POLICY_OF=() PROJECT_OF=() SERVICE_OF=()
# Ids, in the order in which the containers started.
OWN=() OTHERS=()
# ID, VOLUME, FOLDER and TARGET of each writable mount; ID, PROTOCOL, ADDRESS and PORTS of each published port; ID and NETWORK.
THEIR_DATA=() THEIR_PORTS=() MEMBERS=()

HAS_READ_CONTAINERS=''

# Fails if Docker is missing or down.
read_containers() { read_containers_and_images '' ''; }

read_containers_and_images() { # CONTAINERS whose facts the same call renews, IMAGES
    local ids format name images='' kind id a b c d e
    NAME_OF=() OWN=() OTHERS=() THEIR_DATA=() THEIR_PORTS=() MEMBERS=()
    try_docker ps -aq
    if [ "$?" = 2 ] && ! docker_is_down; then docker_cannot_tell; fi
    [ "$DOCKER_STATE" = answers ] || return 1
    ids=$ANSWER HAS_READ_CONTAINERS=yes
    if [ -z "$ids" ]; then return; fi
    # shellcheck disable=SC2016 # Docker expands it
    format='{{$id := .Id}}{{.State.StartedAt}}|{{$id}}|{{.Name}}|{{.State.Running}}/{{.State.ExitCode}}|{{with .HostConfig.RestartPolicy}}{{or .Name "no"}}:{{.MaximumRetryCount}}{{end}}|{{with .Config.Labels}}{{or (index . "com.docker.compose.project") ""}}|{{or (index . "com.docker.compose.service") ""}}{{end}}
{{range .Mounts}}{{if .RW}}mount|{{$id}}|{{or (index . "Name") ""}}|{{.Source}}|{{.Destination}}
{{end}}{{end}}{{range $port, $all := .HostConfig.PortBindings}}{{range $all}}port|{{$id}}|{{$port}}|{{.HostIp}}|{{.HostPort}}
{{end}}{{end}}{{range $name, $_ := .NetworkSettings.Networks}}network|{{$id}}|{{$name}}
{{end}}'
    format="{{if index . \"State\"}}${format//|/$US}$FACTS_FORMAT{{else}}$IMAGE_FORMAT{{end}}"
    # A container or a volume cannot have an image's name, which contains a tag.
    for name in $2; do shorten "$name" && images+=" $SHORT_NAME"; done
    # shellcheck disable=SC2086
    find_distinct $images && try_docker inspect -f "$format" $ids $DISTINCT
    # For a missing image, Docker also asks the drivers of volumes and a swarm, which can fail.
    # shellcheck disable=SC2086
    if [ "$?" = 2 ]; then ask_docker inspect -f "$format" $ids; fi
    # shellcheck disable=SC2086
    keep_facts $1
    keep_images
    { ANSWER=$(sort); } <<<"$ANSWER"
    while IFS=$US read -r kind id a b c d e; do
        # Facts and images have another separator, and the last field of the facts can have several lines.
        if [ -z "$id" ]; then continue; fi
        case $kind in
        mount) THEIR_DATA+=("$id$US$a$US$b$US${c%/}") ;;
        port) THEIR_PORTS+=("$id$US${a#*/}$US$b$US$c") ;;
        network) MEMBERS+=("$id $a") ;;
        [0-9]*)
            NAME_OF[$id]=${a#/} RUNS[$id]=${b%/*} POLICY_OF[$id]=${c%:0} PROJECT_OF[$id]=$d SERVICE_OF[$id]=$e RETURNS[$id]=''
            # When Docker starts, it also starts these stopped containers.
            case $b/$c in false/*/always:* | false/[1-9]*/on-failure:*) RETURNS[$id]=yes ;; esac
            # docker-compose before 1.21 leaves out the dashes.
            if [[ $d == rancher-gen-* || $d == ranchergen* ]]; then
                OWN+=("$id")
            elif [[ " $STARTED " != *" ${a#/} "* ]]; then
                OTHERS+=("$id")
            fi
            ;;
        esac
    done <<<"$ANSWER"
    return 0
}

members_of() { # NETWORK: the ids of its containers, also of stopped ones
    printf '%s\n' ${MEMBERS[@]+"${MEMBERS[@]}"} | awk -v name="$1" '$2 == name { printf "%s ", $1 }'
}

# A network with a running container exists.
is_in_use() { # NETWORK
    local row
    for row in ${MEMBERS[@]+"${MEMBERS[@]}"}; do
        if [[ ${row#* } == "$1" && ${RUNS[${row%% *}]} == true ]]; then return 0; fi
    done
    return 1
}

is_own() { [[ " ${OWN[*]-} " == *" $1 "* ]]; } # ID

is_running_container() { # NAME
    local id
    for id in ${OWN[@]+"${OWN[@]}"}; do
        if [[ ${NAME_OF[$id]} == "$1" && ${RUNS[$id]} == true ]]; then return 0; fi
    done
    return 1
}

described() { echo "the container ${NAME_OF[$1]}${PROJECT_OF[$1]:+ of the Compose project ${PROJECT_OF[$1]}}"; } # ID

entry_of() { # ID: the word that names a container in `takes-over`
    echo "${PROJECT_OF[$1]:-${NAME_OF[$1]%.taken-over}}"
}

publishes_port() { [[ " ${THEIR_PORTS[*]-} " =~ \ $1${US}tcp${US}[^\ ]*$US$2\  ]]; } # ID PORT

container_with_port() { # PROTOCOL PORT: prints the id of the running container that publishes it
    local row id protocol ports
    for row in ${THEIR_PORTS[@]+"${THEIR_PORTS[@]}"}; do
        IFS=$US read -r id protocol _ ports <<<"$row"
        if [[ $protocol == "$1" && -n $ports && ${RUNS[$id]} == true && ${ports%-*} -le $2 && ${ports#*-} -ge $2 ]]; then echo "$id" && return; fi
    done
    return 1
}

# Prints the name, the Compose project and the ranges of each network.
all_networks() {
    ask_docker network ls -q
    if [ -z "$ANSWER" ]; then return; fi
    # shellcheck disable=SC2086
    print_from_docker network inspect -f "{{.Name}}$US{{index .Labels \"com.docker.compose.project\"}}$US{{range .IPAM.Config}}{{.Subnet}} {{end}}" $ANSWER
}

# Prints the networks of all containers, also of stopped ones.
used_networks() {
    ask_docker ps -aq
    if [ -z "$ANSWER" ]; then return; fi
    # shellcheck disable=SC2016,SC2086 # Docker expands it
    print_from_docker inspect -f '{{range $name, $_ := .NetworkSettings.Networks}}{{println $name}}{{end}}' $ANSWER
}

# --- netfilter -------------------------------------------------------------------------------------------------------
# Owns the questions about rules that firewall.sh does not load, and the rules of stand-ins.

STAND_IN=rancher-gen-stand-in.

switch_rules() { # CONTAINER/[ID]
    local rules
    command -v iptables >/dev/null || return 1
    rules=$(iptables -w -t nat -S 2>&1) || cannot_tell "the NAT rules cannot be read, so nothing more was changed: $rules"
    grep -F -- "$STAND_IN$1" <<<"$rules"
}

remove_switch_of_other_ports() { # CONTAINER/ PORT that stays
    switch_rules "$1" | grep -vF -- " --dport $2 " | sed 's/^-A/-D/' | xargs -r -L1 iptables -w -t nat
}

remove_switch() { # CONTAINER/[ID]
    switch_rules "$1" | sed 's/^-A/-D/' | xargs -r -L1 iptables -w -t nat
    ! switch_rules "$1" >/dev/null
}

# The rule comes before Docker's translation, and leaves open connections alone.
port_rule() { # -A|-C|-D CHAIN PORT
    iptables -w -t mangle "$1" "$2" -p tcp --syn --dport "$3" -m addrtype --dst-type LOCAL -m comment --comment "${STAND_IN}closed" -j DROP
}

# A refusal would use up the retries of a proxy at once. Without an answer, it tries another server after a second.
close_port() { # PORT
    local chain
    for chain in PREROUTING OUTPUT; do port_rule -C "$chain" "$1" 2>/dev/null || port_rule -A "$chain" "$1" || return; done
}

open_ports() { # PORTS
    local port chain rules rule
    rules=$(iptables -w -t mangle -S) || return
    while read -r _ chain rule; do
        for port; do
            if [[ $rule == *" --dport $port "*"${STAND_IN}closed"* ]]; then port_rule -D "$chain" "$port" || return; fi
        done
    done <<<"$rules"
}

ufw_blocks() {
    local status
    command -v ufw >/dev/null && status=$(ufw status verbose 2>/dev/null) && [[ $status == 'Status: active'* && $status != *'allow (incoming)'* ]]
}

# Matches that setting in daemon.json and among the options of dockerd, without quotes and spaces.
NFTABLES_BACKEND='firewall-backend[:=]?nftables'

# Docker can be told to leave iptables alone, or to use nftables.
docker_uses_iptables() {
    local pid settings
    pid=$(property docker.service MainPID)
    if [ "${pid:-0}" = 0 ] || ! unit_is_active docker.service || [ ! -e /sys/class/net/docker0 ]; then return 1; fi
    settings=$(cat "/proc/$pid/cmdline" "$DAEMON" 2>/dev/null | tr -d '"[:space:]\0')
    [[ ! $settings =~ iptables[:=](false|0)|$NFTABLES_BACKEND|--config-file ]] && ! nft list table ip docker-bridges >/dev/null 2>&1
}

# Containers of this node are left out as in Docker's own rules, because their answers would bypass the translation.
add_switch() { # CONTAINER, with the FACT of its stand-in, and its ports on standard input
    local outer inner address target rule
    target=$(nsenter --target "${FACT[pid]}" --net ip -o route get "$ADDRESSES" 2>/dev/null | sed -n 's/.* src \([0-9.]*\).*/\1/p')
    while read -r outer inner address; do
        if [ -n "$address" ]; then rule=(-d "$address"); else rule=('!' -d 127.0.0.0/8 -m addrtype --dst-type LOCAL); fi
        rule+=(-p tcp --dport "$outer" -m comment --comment "$STAND_IN$1/${FACT[id]}" -j DNAT --to-destination "$target:$inner")
        [ -n "$target" ] && iptables -w -t nat -I PREROUTING '!' -i br-+ "${rule[@]}" && iptables -w -t nat -I OUTPUT "${rule[@]}" || return # never empty
    done
}

# Returns 2 if it cannot tell.
has_docker_rules() {
    local nat filter
    { nat=$(iptables -w -t nat -S PREROUTING) && filter=$(iptables -w -S FORWARD); } 2>/dev/null || return 2
    [[ $nat == *'-j DOCKER'* && $filter == *'-j DOCKER'* ]]
}

# No rule of another program can lift the drops of that backend. The settings tell what the next start of Docker uses.
# The running Docker also knows a backend from a variable of its unit, or from another file.
docker_uses_nftables() {
    local settings
    settings=$({ property docker.service ExecStart && cat "$DAEMON" 2>/dev/null; } | tr -d '"[:space:]')
    if [[ $settings =~ $NFTABLES_BACKEND ]]; then return 0; fi
    unit_is_active docker.service && try_docker info -f '{{json .}}' && [[ $ANSWER == *'"FirewallBackend":{"Driver":"nftables"'* ]]
}

# --- the containers of one-off commands ------------------------------------------------------------------------------
# Owns their names, and the functions that run.sh gets.

# The start of each folder's path. It is in memory, because it holds secrets.
ONE_OFF=/run/rancher-gen-one-off

is_one_off() { # CONTAINER by name or id
    ask_docker inspect --type=container -f '{{.Name}}' "$1" && [[ $ANSWER == "/${ONE_OFF##*/}"-* ]]
}

one_off_containers() { print_from_docker ps -a --filter "name=${ONE_OFF##*/}-" --format '{{.Names}}'; }

# Runs until the command or its connection has ended. Without a terminal, sshd sends no signal for a lost connection.
watch_one_off() { # FOLDER CONTAINER, and the process ids of the SCRIPT and its LOGIN
    trap '' HUP INT
    while [ -d "/proc/$3" ] && [ -d "/proc/$4" ]; do sleep 1; done
    # Compose can still be creating the container.
    while [ -d "$1" ]; do
        docker stop "$2"
        docker rm -fv "$2"
        if [ ! -d "/proc/$3" ]; then rm -rf "$1"; fi
        sleep 1
    done
}

# The body of run.sh, which has no other function than `watch_one_off`.
run_one_off() { # FOLDER COMPOSE terminal|pipe COMMAND...
    local folder=$1 name=${1##*/} login=$PPID options=(--rm) code
    mv "$folder/prepared" "$folder/started" || return
    while [ "$(cat "/proc/$login/comm")" = sudo ]; do login=$(awk '$1 == "PPid:" { print $2 }' "/proc/$login/status"); done
    setsid bash -c "$(declare -f watch_one_off); watch_one_off \"\$@\"" watch "$folder" "$name" "$$" "$login" </dev/null >/dev/null 2>&1 &
    if [ "$3" != terminal ]; then options+=(-T); fi
    # A secret can have the name of a variable of this script, so the command is complete before they are read.
    # shellcheck disable=SC2016,SC2086
    HOME=/root bash -c 'set -a; . "$0"; exec "$@"' "$folder/secrets.env" \
        $2 -p "$name" -f "$folder/compose.yaml" -f "$folder/override.yaml" run "${options[@]}" --name "$name" one-off "${@:4}" # never empty
    code=$?
    docker rm -fv "$name" >/dev/null 2>&1
    rm -rf "$folder"
    return "$code"
}

# --- the package managers --------------------------------------------------------------------------------------------
# Owns the questions to apt, dnf and rpm, and their calls.

# Asks nothing, and waits up to five minutes for another apt, such as the system's daily update.
# DPkg::Lock::Timeout covers neither the lock of the package lists nor that of the downloads. dnf and yum wait by themselves.
apt_get() { # ARGUMENTS
    local errors status end=$((SECONDS + 300))
    while :; do
        status=0
        { errors=$(LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get -y -o DPkg::Lock::Timeout=300 "$@" 2>&1 >&3 3>&-) || status=$?; } 3>&1
        if [ "$status" = 0 ] || [[ $errors != *'Could not get lock'* ]] || [ "$SECONDS" -ge "$end" ]; then break; fi
        sleep 2
    done
    if [ -n "$errors" ]; then printf '%s\n' "$errors" >&2; fi
    return "$status"
}

APT=(apt_get -q)

# The newest package version that is the engine of the topology: for 20.10, 20.10.24+dfsg1-1 or 5:20.10.24~3-0~debian.
apt_version() { # PACKAGE
    apt-cache madison "$1" 2>/dev/null | cut -d'|' -f2 | tr -d ' ' | grep -E "^([0-9]+:)?${ENGINE//./\\.}([^0-9]|\$)" | head -n1
}

package_for() { if command -v apt-get >/dev/null 2>&1; then echo "$1"; else echo "$2"; fi; } # NAME with apt, NAME with dnf

download() { # URL FILE
    if command -v curl >/dev/null 2>&1; then curl -fsSL -o "$2" "$1"; else wget -qO "$2" "$1"; fi
}

has_package() { # NAME, which another package can provide; DEBIAN_PACKAGES
    # Not every system has a package of these.
    if [[ $1 == lego || $1 == restic ]] && command -v "$1" >/dev/null 2>&1; then return; fi
    if [ -n "$2" ]; then [[ $2 == *" $1 "* ]]; else rpm -q --whatprovides "$1" >/dev/null 2>&1; fi
}

# Succeeds if a configuration file is as its package brought it. Sources: dpkg-query(1), ucf(1), rpm(8) `--dump`.
is_package_default() { # TARGET
    local sum
    sum=$(md5sum <"$ROOT$1" 2>/dev/null | cut -d' ' -f1)
    dpkg-query --admindir="$ROOT/var/lib/dpkg" -W -f '${Conffiles}\n' 2>/dev/null | grep -qxF " $1 $sum" ||
        grep -qsxF "$sum  $1" "$ROOT/var/lib/ucf/hashfile" ||
        rpm --root "${ROOT:-/}" -qcf --dump "$1" 2>/dev/null | grep -F "$1 " | grep -qF " $(digest "$ROOT$1") "
}

lacks_kernel_modules() { [ -n "$KERNEL_MODULES" ] && ! modprobe -nq xt_addrtype; }

lacks_nvme_tool() { [ -e "$HERE/disk.sh" ] && [ -e /dev/nvme0 ] && ! command -v nvme >/dev/null 2>&1; }

# --- restic ----------------------------------------------------------------------------------------------------------
# Owns the meaning of its messages.

# restic 0.14 has one exit code for all failures. S3 also says of a wrong access key that it does not exist.
lacks_repository() { # MESSAGES of restic
    local pattern='repository does not exist|unable to open config file: .*((file|specified key|specified bucket|<config/>) does not exist|no such file)'
    [[ $1 =~ $pattern ]]
}

# --- a look into an image --------------------------------------------------------------------------------------------
# Owns the container that is created for this.

# This container is created to look into an image, and never starts.
SAMPLE=rancher-gen-volume-sample

remove_sample() { docker rm -fv "$SAMPLE" >/dev/null 2>&1 || true; }

create_sample() { # IMAGE [OPTIONS of `docker create`]
    local errors
    remove_sample
    errors=$(docker create --name "$SAMPLE" --net none "${@:2}" "$1" true 2>&1) || cannot_look_into "$1" "$errors"
}

cannot_look_into() { cannot_tell "Docker cannot show the files of $1, so the owner of a new volume is unknown. Run this again when it can. Docker says: $2"; } # IMAGE ERRORS

# Prints nothing if the image lacks the file.
sample_file() { # PATH
    local errors
    {
        errors=$(docker cp -L "$SAMPLE:$1" - 2>&1 >&3) || is_about_missing_file "${errors,,}" || cannot_look_into 'an image' "$errors"
    } 3>&1 | tar -xOf - 2>/dev/null
}

is_about_missing_file() { [[ $1 =~ no\ such|not\ find|not\ a\ directory ]] && ! is_unreached "$1"; } # ERRORS

# Prints UID:GID as Docker finds them, with the files of the image. Fails for a name that the image lacks.
ids_in_image() { # IMAGE USER[:GROUP]
    local user group uid gid
    IFS=: read -r user group <<<"$2"
    create_sample "$1"
    read -r uid gid < <(sample_file /etc/passwd | awk -F: -v user="$user" '($1 == user || $3 == user) && !found++ { print $3, $4 }')
    if [[ $user =~ ^[0-9]+$ ]]; then uid=$user; fi
    if [[ $group =~ ^[0-9]+$ ]]; then
        gid=$group
    elif [ -n "$group" ]; then
        gid=$(sample_file /etc/group | awk -F: -v group="$group" '$1 == group && !found++ { print $3 }')
    fi
    remove_sample
    [[ $uid:${gid:=0} =~ ^[0-9]+:[0-9]+$ ]] && echo "$uid:$gid"
}

# --- the sockets of this host ----------------------------------------------------------------------------------------
# Owns their reading from `ss` and /proc.

# Prints the protocol, the address, the port, a process id and its program for each listener. A socket of the kernel has no process.
open_sockets() {
    local sockets
    command -v ss >/dev/null || return 0
    sockets=$(ss -lntup 2>/dev/null) || cannot_tell "\`ss -lntup\` fails, so the open ports are unknown, and nothing was changed"
    awk 'NR > 1 {
        port = address = $5; sub(/.*:/, "", port); sub(/:[^:]*$/, "", address); sub(/%.*/, "", address)
        gsub(/[][]/, "", address); sub(/^::ffff:/, "", address)
        if (address == "*" || address == "0.0.0.0" || address == "::") address = "all"
        pid = program = ""
        if (match($0, /\(\("[^"]*",pid=[0-9]+/)) { split(substr($0, RSTART + 3, RLENGTH - 3), parts, /",pid=/); program = parts[1]; pid = parts[2] }
        print $1, address, port, pid, program
    }' <<<"$sockets"
}

control_groups_of() { cat "/proc/$1/cgroup" 2>/dev/null; } # PID

# Counts the connections to listeners that are established (01), being accepted (03) or have unsent data (04).
count_connections() { # FILES in the format of /proc/net/tcp
    cat "$@" 2>/dev/null | awk '{ split($2, own, ":"); split($3, peer, ":") }
        $4 == "0A" { listens[own[2]] }
        $4 ~ /^0[134]$/ && own[1] "" != peer[1] "" { count[own[2]]++ }
        END { for (port in listens) sum += count[port]; print sum + 0 }'
}

# The kernel writes ports in hexadecimal, the bytes of an address in reverse order, and 0A for a listener.
has_listener() { # FOLDER with the files tcp and tcp6, any|outside, PORTS
    local address port
    while read -r _ address _; do
        case $2/${address%:*} in
        outside/??????7F | outside/0000000000000000FFFF0000??????7F | outside/00000000000000000000000001000000) continue ;;
        esac
        port=$((16#${address#*:}))
        if [[ " $3 " == *" $port "* ]]; then return 0; fi
    done < <(grep -hs ' 0A ' "$1/tcp" "$1/tcp6")
    return 1
}

# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
accepts_connections() { timeout 5 bash -c ': 3<>"/dev/tcp/$1/$2"' - "$1" "$2" 2>/dev/null; } # ADDRESS PORT

# --- systemd ---------------------------------------------------------------------------------------------------------
# Owns the one way to ask it. A question that it does not answer ends the run.

# Sets ANSWER, and fails if systemd does not answer.
try_systemd() { # ARGUMENTS
    local code=0
    { ANSWER=$(TZ=UTC systemctl "$@"); } 2>/dev/null || code=$?
    if [ "$code" = 0 ] || [ "$1" != show ]; then return "$code"; fi
    # Some versions before 233, also that of CentOS 7, fail for a property that they lack. Each unit has an id, so that shows an answer.
    ANSWER=$(TZ=UTC systemctl show -p Id "${@:2}" 2>/dev/null)
    [[ $'\n'$ANSWER == *$'\nId='* ]] || return 1
    if [[ " $* " != *' Id '* ]]; then ANSWER=$(sed /^Id=/d <<<"$ANSWER"); fi
}

systemd_cannot_tell() { cannot_tell "systemd does not answer \`systemctl $*\`, so nothing more was changed. Run this again when it does"; } # ARGUMENTS

ask_systemd() { try_systemd "$@" || systemd_cannot_tell "$@"; } # ARGUMENTS

property() { # UNIT NAME
    ask_systemd show -p "$2" "$1"
    if [ -n "$ANSWER" ]; then printf '%s\n' "${ANSWER#*=}"; fi
}

# The exit code is 3 for a unit that is not active, and 4 for an unknown one. Source: systemctl(1), "Exit status".
unit_is_active() { # UNIT
    systemctl -q is-active "$1" 2>/dev/null
    case $? in
    0) return 0 ;;
    3 | 4) return 1 ;;
    *) systemd_cannot_tell is-active "$1" ;;
    esac
}

# Sets ANSWER to a word such as `active` or `failed` for each unit, a line each.
read_unit_states() { # UNITS
    try_systemd is-active "$@"
    case $? in 0 | 3 | 4) ;; *) systemd_cannot_tell is-active "$@" ;; esac
}

unit_has_state() { read_unit_states "$1" && [[ $ANSWER =~ ^($2)$ ]]; } # UNIT STATE|STATE...

# Creates a stand-in or a scratch copy from a folder with its compose file and secrets.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
create_twin() { # FOLDER, an OPTION of `up`, and the COMMAND of Compose
    bash -ec '[ ! -e "$0/prepare.sh" ] || bash "$0/prepare.sh"
        set -a
        [ ! -e "$0/secrets/encoded.env" ] || . "$0/secrets/encoded.env"
        exec "${@:2}" -f "$0/compose.yaml" up "$1"' "$@"
}

# --- units -----------------------------------------------------------------------------------------------------------
# Owns the questions about their states and logs.

# The link answers much faster than systemctl.
unit_is_enabled() { compgen -G "$ROOT$UNITS/*.target.wants/$1" >/dev/null || "${SYSTEMCTL[@]}" -q is-enabled "$1" 2>/dev/null; } # UNIT

unit_is_masked() { [ "$UNITS/$1" -ef /dev/null ]; } # UNIT

# Prints the seconds since 1970, or 0 if that time cannot be read.
start_time_of_unit() { date -d "$(property "$1" ActiveEnterTimestamp)" +%s 2>/dev/null || echo 0; } # UNIT

unit_is_busy() { # UNIT
    ask_systemd show -p ActiveState -p Job "$1"
    [[ $ANSWER =~ ActiveState=(active|(de)?activating)|Job=[1-9] ]]
}

restarts_of_unit() { property "$1" NRestarts | grep . || echo 0; } # UNIT

# The id is that of "Scheduled restart job". Source: systemd's catalog, SD_MESSAGE_UNIT_RESTART_SCHEDULED.
previous_run_of_unit() { # UNIT
    journalctl -q --no-pager -o short-unix --since "-$((2 * CRASH_MEMORY))s" "UNIT=$1" MESSAGE_ID=5eb03494b6584870a536b337290809b3 2>/dev/null |
        awk '{ if (last) seconds = int($1 - last); last = $1 } END { print seconds }'
}

job_is_running() { # JOB
    ask_systemd show -p ActiveState -p Job "$(job_unit "$1")"
    [[ $ANSWER =~ ActiveState=(de)?activating|Job=[1-9] ]]
}

has_timed_out() { [ "$(property "$(job_unit "$1")" Result)" = timeout ]; } # JOB

# Prints the failed units that a unit requires, directly or through other inactive ones.
failed_dependencies() { # UNIT
    local found=("$1") required next unit
    for ((next = 0; next < ${#found[@]}; next++)); do
        # systemctl can quote a name with a backslash, such as a mount's name.
        ask_systemd show -p Requires -- "${found[next]}"
        required=$(sed 's/"//g; s/\\\\/\\/g' <<<"$ANSWER")
        for unit in ${required#Requires=}; do
            if [[ " ${found[*]} " == *" $unit "* ]] || systemctl -q is-active -- "$unit"; then continue; fi
            found+=("$unit")
            if try_systemd show -p SubState -- "$unit" && [[ $ANSWER =~ =(failed|auto-restart) ]]; then echo "$unit"; fi
        done
    done
}

show_journal() { # UNIT OPTIONS of journalctl
    local unit=$1 lines
    sync_journal
    lines=$(read_journal "$@" 2>&1 | tail -n 20 | without_secrets | sed 's/^/    /')
    if [ -n "$lines" ]; then echo "$lines" >&2; fi
    # Only the sandbox of a host process has that directive.
    if [[ $lines =~ [Rr]ead-only\ file\ system|[Oo]peration\ not\ permitted ]] && grep -qsx ProtectHostname=yes "$UNITS/$unit" "$UNITS/$unit".d/*; then
        echo "  The sandbox can be the cause. List a folder under \`data\` to make it writable, or write \`privileged: true\` to remove the sandbox" >&2
    fi
}

explain_dependencies() { # UNIT
    local unit
    for unit in $(failed_dependencies "$1"); do
        echo "install.sh: $1 requires $unit, which has failed. Its last lines:" >&2
        # It can have failed during the boot, before this run.
        show_journal "$unit" -b -n 20
    done
}

explain_unit() { # UNIT
    echo "install.sh: $1 failed. Its last lines:" >&2
    show_journal "$1" --since "$BEGAN"
    explain_dependencies "$1"
}

# systemd goes on listing a failed unit after its file is gone.
reset_failed_units() { change systemctl -q reset-failed "$@" 2>/dev/null || true; } # UNITS

enabled_services() {
    find "$UNITS/multi-user.target.wants" -name '*.service' -printf '%f\n' 2>/dev/null
}

# A unit can start another copy of the program than the one on PATH.
started_program() { # UNIT PROGRAM
    local pattern="path=([^ ]*/$2) "
    if [[ $(property "$1" ExecStart) =~ $pattern ]]; then echo "${BASH_REMATCH[1]}"; else command -v "$2"; fi
}

# Docker starts containers before our units, which can still replace them. A unit of another program may never finish its start.
poll_boot() {
    local until=$((SECONDS + PATIENCE))
    while [[ $(systemctl is-system-running 2>/dev/null) =~ ^(initializing|starting)$ ]] && [ "$SECONDS" -lt "$until" ]; do sleep 1; done
}

read_journal() { journalctl -u "$@" -o cat --no-pager; } # UNIT OPTIONS

sync_journal() { journalctl --sync 2>/dev/null; }

# --- folders and volumes ---------------------------------------------------------------------------------------------
# Owns their paths and identities.

is_plain_volume() { [[ $1 == *'"Driver": "local"'* && $1 != *'"device":'* ]]; } # OUTPUT of `docker volume inspect`

# Prints the folder of a bind mount or of a named volume. Docker mounts other kinds of volumes only while they are in use.
path_of() { # FOLDER|VOLUME
    if [[ $1 == /* ]]; then echo "$1" && return; fi
    docker_has volume "$1" || die "the volume $1 does not exist"
    is_plain_volume "$ANSWER" || die "the volume $1 is not a plain folder: copy its data yourself"
    print_from_docker volume inspect -f '{{.Mountpoint}}' "$1"
}

# Prints the time of birth, or else the inode. A new folder often gets the inode of a removed one, and overlays renumber theirs at boot.
identity_of() { # PATH
    local birth inode
    read -r birth inode < <(stat -Lc '%.9W %i' "$1" 2>/dev/null) || return
    # uutils leaves out the fraction here, and has it in the other format.
    if [[ $birth == [1-9]* && $birth != *.*[1-9]* ]]; then birth=$(date -d "$(stat -Lc %w "$1")" +%s.%N); fi
    if [[ $birth == [1-9]* ]]; then echo "$birth"; else echo "$inode"; fi
}

VOLUMES=/var/lib/docker/volumes

# Prints the path of a folder or volume, or nothing for a missing volume.
# Returns 1 for a volume that has no path, and 2 if Docker cannot tell.
locate_data() { # FOLDER|VOLUME
    local pattern='"Mountpoint": "([^"]*)"'
    if [[ $1 == /* ]]; then echo "$1" && return; fi
    if ! command -v docker >/dev/null; then echo "$VOLUMES/$1/_data" && return; fi
    if docker_is_stopped; then return 2; fi
    try_docker volume inspect "$1"
    case $? in
    0) is_plain_volume "$ANSWER" && [[ $ANSWER =~ $pattern ]] && echo "${BASH_REMATCH[1]}" ;;
    1) return 0 ;;
    *) return 2 ;;
    esac
}

data_exists() { # FOLDER|VOLUME
    if [[ $1 == /* ]]; then [ -e "$1" ]; else docker_has volume "$1"; fi
}

# A container keeps the folder that it started with, also when a disk is mounted over it or the folder is renamed.
# Prints a line for each folder or volume of which a running container sees another one than the node:
# NAME<tab>FOLDER<tab>the path at which the node finds the container's.
hidden_mounts() { # CONTAINERS
    local name pid folder source target
    # shellcheck disable=SC2016 # Docker expands it
    local format='{{$name := .Name}}{{$pid := .State.Pid}}{{range .Mounts}}{{$name}}|{{$pid}}|{{or (index . "Name") .Source}}|{{.Source}}|{{.Destination}}{{println}}{{end}}'
    if [ "$#" = 0 ] || docker_is_stopped; then return; fi
    ask_docker inspect --type=container -f "$format" "$@"
    while IFS='|' read -r name pid folder source target; do
        if [ "${pid:-0}" = 0 ] || [ ! -d "/proc/$pid/root$target" ] || [ "/proc/$pid/root$target" -ef "$source" ]; then continue; fi
        # If the target is a symbolic link of the image, it leads somewhere else from here.
        if grep -qF " $target " "/proc/$pid/mountinfo" 2>/dev/null; then printf '%s\t%s\t%s\n' "${name#/}" "$folder" "/proc/$pid/root$target"; fi
    done <<<"$ANSWER"
}

# --- the addresses of servers ----------------------------------------------------------------------------------------
# Owns the addresses at which clients know their dependencies.

# While containers change: a line for each address that a server has had, with the server's name and id before it.
# A server that did not run has the address `-`. The file outlasts a run that fails or is killed.
KNOWN_ADDRESSES=$STATE/addresses
# By a client that this run has restarted: the addresses that its servers had then.
declare -A RESTARTED_FOR=()

# Adds the addresses from `read_addresses` to the known ones. With `only`, a running container loses its earlier ones.
store_addresses() { # LINES [only]
    local lines known=''
    if [ -e "$KNOWN_ADDRESSES" ]; then known=$(<"$KNOWN_ADDRESSES"); fi
    lines=$(KNOWN=$known awk -v only="${2-}" '
        NF > 3 { running[$1]; for (i = 4; i <= NF; i++) print $1, $2, $i }
        NF == 3 { stopped[$1] = $2 }
        END {
            for (i = split(ENVIRON["KNOWN"], known, "\n"); i > 0; i--) {
                split(known[i], field, " ")
                delete stopped[field[1]]
                if (!(only && field[1] in running)) print known[i]
            }
            for (name in stopped) print name, stopped[name], "-"
        }' <<<"$1" | sort -u)
    if [ "$lines" != "$known" ]; then write_file "$KNOWN_ADDRESSES" "$lines"; fi
}

follows_addresses() { [ -n "${CLIENTS[*]-}" ] && [ -e "$KNOWN_ADDRESSES" ]; }

forget_addresses() { RESTARTED_FOR=() && remove_file "$KNOWN_ADDRESSES"; }

known_addresses() { print_file "$KNOWN_ADDRESSES"; }

# --- the memory of the watcher ---------------------------------------------------------------------------------------
# Owns its removal. watch.sh writes it.

WATCHER_MEMORY=/run/rancher-gen-alerts

forget_alerts() {
    if [ ! -e "$WATCHER_MEMORY" ] && [ ! -e "$STATE/alerts" ]; then return; fi
    # The timer can have started a last round.
    change systemctl stop rancher-gen-alerts.service 2>/dev/null
    change rm -rf "$WATCHER_MEMORY" "$STATE/alerts"
}

# Prints KIND<tab>NAME<tab>TEXT for each problem that only the watcher can see.
findings_of_watcher() { print_file "$WATCHER_MEMORY/findings"; }

# --- all records -----------------------------------------------------------------------------------------------------
# Owns their removal. records.txt has the table.

# Generated from records.txt: the records that --uninstall removes once the services are gone.
RECORDS_TO_FORGET=(
    'format'
    'unfinished'
    'node'
    'environment'
    'machine'
    'record'
    'cluster.json'
    'history'
    'data'
    'left'
    'identities'
    'without-files'
    'expected-data'
    'held-back'
    'stopped-for-move'
    'paused-for-move'
    'held'
    'jobs'
    'last-switch'
    'member-key'
    'former-secrets'
    'earlier-secrets'
    'passwords'
    'images'
    'builds'
    'running-builds'
    'cut-transfer'
    'addresses'
    'restart'
    'assets'
    'backups/*/cache'
    'hosts'
)

forget_records() {
    local name paths=()
    # shellcheck disable=SC2206 # a name can have a pattern
    for name in "${RECORDS_TO_FORGET[@]}"; do paths+=("$ROOT$STATE"/$name); done # never empty
    change rm -rf "${paths[@]}" # never empty
}

# The playbook and update.py bring their folders here.
forget_updates() { change rm -rf "$STATE/update"; }

# --- the assets of neighbouring versions -----------------------------------------------------------------------------
# Owns the removal of their folder. assets.sh fills it.

ASSETS=$STATE/assets

has_assets() { [ -e "$ASSETS" ]; }

forget_assets() { change rm -rf "$ASSETS"; }

# --- backups and restores --------------------------------------------------------------------------------------------
# Owns the records of restores, and reads the records of backup.sh.

# A folder for each service. Beside the records of backup.sh, it has these files:
#   staged      the choice that the scratch copy has
#   chosen      that choice, until a deployment has ended. So a repeated restore continues with it
#   accounts    the accounts of the database before a restore, until a deployment has ended. backup.sh writes it
#   restoring   exists while the data must not serve
#   aside       FOLDER<tab>PATH<tab>IMAGE for the data before the last restore, with the path `-` for an empty folder.
#               It is `aside.next` until a deployment has ended, so that a repeated restore does not replace it
#   migrated    the holder of the last deployment that has run a job against the service
BACKUPS=$STATE/backups

# A repeated restore sets the half-restored data aside too. `--undo` needs the data from before the first attempt.
# shellcheck disable=SC2016 # awk expands it
record_aside() { # SERVICE FOLDER PATH
    local file=$BACKUPS/$1/aside.next first image
    first=$(first_aside "$1" "$2")
    if [[ $first == - || -e $first ]]; then return; fi
    folder=$2 filter_lines "$file" awk -F"$TAB" '$1 != ENVIRON["folder"]'
    image=$(backup_setting "$ETC" "$1" IMAGE 2>/dev/null)
    # An installed backup.conf without IMAGE has a compose file with the name in place of a variable.
    [ -n "$image" ] || image=$(defined_in image "$ETC/backups/$1/compose.yaml")
    append_lines "$file" "$2$TAB$3$TAB$image"
}

first_aside() { # SERVICE FOLDER
    local folder path
    while IFS=$TAB read -r folder path _; do
        if [ "$folder" = "$2" ]; then echo "$path"; fi
    done < <(print_file "$BACKUPS/$1/aside.next")
}

# An undo that is repeated has to take the same folders again.
aside_to_undo() { # SERVICE
    if [ -e "$BACKUPS/$1/aside.next" ] && ! grep -qsx undo "$BACKUPS/$1/chosen"; then echo "$BACKUPS/$1/aside.next"; else echo "$BACKUPS/$1/aside"; fi
}

forget_aside() { remove_file "$BACKUPS/$1/aside" && remove_file "$BACKUPS/$1/aside.next"; } # SERVICE

# backup.sh counts the backups that are gone from the storage.
count_of_vanished() { # SERVICE REPOSITORY
    local count repository
    read -r count repository 2>/dev/null <"$BACKUPS/$1/vanished" && [ "$repository" = "$2" ] && echo "$count"
}

has_vanished_backups() { [ -e "$BACKUPS/$1/vanished" ]; } # SERVICE

begin_restore() { write_file "$BACKUPS/$1/restoring" yes; } # SERVICE

end_restore() { remove_for_good "$BACKUPS/$1/restoring"; } # SERVICE

unfinished_restores() { services_with restoring; }

# Comes after a deployment, which has finished these restores or accepted their data.
forget_restores() {
    local service path
    if [ ! -d "$BACKUPS" ]; then return; fi
    for service in $(unfinished_restores); do end_restore "$service"; done
    for path in "$BACKUPS"/*/chosen; do
        [ -e "$path" ] || continue
        path=${path%/*}
        [ ! -e "$path/aside.next" ] || change mv -f "$path/aside.next" "$path/aside"
        change rm -f "$path"/{chosen,undone}
    done
    for path in "$BACKUPS"/*/accounts; do remove_file "$path"; done
}

# Sets AGE to the seconds, which are negative for a time in the future, or to null.
backup_age() { # SERVICE last|oldest|proven REPOSITORY
    local time repository now
    AGE=null
    read -r time repository 2>/dev/null <"$BACKUPS/$1/$2" && [[ $time =~ ^[1-9][0-9]*$ && $repository == "$3" ]] || return
    printf -v now '%(%s)T' -1
    AGE=$((now - time))
    if [ "$AGE" -lt 0 ] && ! is_ahead "$time"; then AGE=0; fi
}

# backup.sh writes `folders` before a dump or a copy, and `facts` after a dump.
is_being_saved() { [[ -e $BACKUPS/$1/new/folders && ! -e $BACKUPS/$1/new/facts ]] && job_is_running "backup-$1"; } # SERVICE

has_backup_records() { [ -d "$BACKUPS" ]; }

# Prints the services that have one of the files above, or of backup.sh.
services_with() { # FILE
    local path
    for path in "$BACKUPS"/*/"$1"; do
        if [ -e "$path" ]; then path=${path#"$BACKUPS"/} && echo "${path%%/*}"; fi
    done
}

# backup.sh keeps the copy of `restore --beside` in the folder `copy`.
services_with_copy() { services_with copy/backup.sh; }

program_of_copy() { echo "$BACKUPS/$1/copy/backup.sh"; } # SERVICE

chosen_backup() { print_file "$BACKUPS/$1/chosen"; } # SERVICE

# An undo takes the folders of the last restore, also if that has not ended. Any other choice allows a new undo.
prepare_choice() { # SERVICE CHOICE
    if [ "$2" != undo ]; then
        remove_file "$BACKUPS/$1/undone"
    elif [ "$(aside_to_undo "$1")" != "$BACKUPS/$1/aside" ]; then
        change mv -f "$BACKUPS/$1/aside.next" "$BACKUPS/$1/aside"
    fi
}

record_choice() { write_file "$BACKUPS/$1/chosen" "$2"; } # SERVICE CHOICE

is_staged() { file_has_line "$BACKUPS/$1/staged" "$2"; } # SERVICE CHOICE

forget_staged() { change rm "$BACKUPS/$1/staged"; } # SERVICE

scratch_folder() { readlink "$BACKUPS/$1/scratch/data/$2"; } # SERVICE POSITION

forget_scratch() { change rm -rf "$BACKUPS/$1/scratch"; } # SERVICE

# The format of the host process that a last dump is meant for. It is empty for a container.
record_target_format() { write_file "$BACKUPS/$1/final/format" "$2"; } # SERVICE FORMAT

has_target_format() { file_has_line "$BACKUPS/$1/final/format" "$2"; } # SERVICE FORMAT

# After a power loss, the folder is either complete or gone.
forget_last_dump() { # SERVICE
    local path=$BACKUPS/$1
    [ -e "$path/final" ] || return 0
    { change rm -rf "$path/used" && change mv -T "$path/final" "$path/used" && change sync "$path"; } || cannot_write "$path/final"
    change rm -rf "$path/used"
}

# backup.sh compares the storage with the present term, and writes `current` or `behind` into a file for the service.
COMPARISONS=/run/rancher-gen-backups

has_later_backups() { file_has_line "$COMPARISONS/$1" behind; } # SERVICE

is_known_to_be_current() { file_has_line "$COMPARISONS/$1" current; } # SERVICE

# Sets FILE_TEXT to the tag `made-by` of the last backup that this machine remembers.
read_last_maker() { read_file "$BACKUPS/$1/maker"; } # SERVICE

record_terms() { # SERVICE TERMS
    local present_term=${2%% *}
    read_file "$BACKUPS/$1/terms"
    if [ "$FILE_TEXT" = "$2" ]; then return; fi
    # With the number 0, a snapshot from before the first backup of a term is noticed too.
    if [ "${FILE_TEXT%% *}" != "$present_term" ]; then write_file "$BACKUPS/$1/maker" "${present_term%:*}:0:$NODE:$(machine_in_backups)"; fi
    write_file "$BACKUPS/$1/terms" "$2"
    remove_file "$COMPARISONS/$1"
}

record_migration() { write_file "$BACKUPS/$1/migrated" "$HOLDER"; } # SERVICE

# A backup with `copy: stopped` starts the timer again, and makes up for its run.
is_paused_for_backup() { has_backup_records && grep -qsF -- "$1 " "$BACKUPS"/*/paused; } # TIMER

# --- builds that are kept, pinned or running -------------------------------------------------------------------------
# Owns their records.

# Our tags: REPOSITORY:rancher-gen-BUILD. In the image's own repository, a tag also keeps the registry's digest, and takes it along when it goes.
KEPT_TAGS=$STATE/builds

# IMAGE BUILD [REGISTRY_DIGEST], a line for each image.
PINS=$HERE/pins

record_pin() { # "IMAGE BUILD [REGISTRY_DIGEST]"
    local pin others=() pattern='^[[:alnum:]][^ ]* [0-9a-f]+( [[:alnum:]][^ ]*@[^ ]+)?$'
    [[ $1 =~ $pattern ]] || die "expected \`build IMAGE BUILD [REGISTRY-DIGEST]\`, and not: build $1"
    if has_pins; then
        while read -r pin; do
            if [ "${pin%% *}" != "${1%% *}" ]; then others+=("$pin"); fi
        done <"$PINS"
    fi
    write_file "$PINS" ${others[@]+"${others[@]}"} "$1"
}

# Sets PINNED to a row with STACK, CONTAINER and the pin for each container or job that has one.
# A name with a digest cannot move, and needs none.
find_pinned_containers() {
    local row pin
    PINNED=()
    if ! has_pins; then return; fi
    while read -r pin; do
        for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
            if [[ ${row##* } == "${pin%% *}" && ${row##* } != *@* ]] && has_line "$NEEDED_STACKS" "${row%% *}"; then PINNED+=("${row% *} $pin"); fi
        done
    done <"$PINS"
}

pinned_containers() {
    find_pinned_containers
    if [ -n "${PINNED[*]-}" ]; then printf '%s\n' "${PINNED[@]}"; fi # never empty
}

# NAME, Docker's id of the image, and its build, for each container. It is missing while an installation changes them.
RUNNING_BUILDS=$STATE/running-builds

forget_running_builds() { remove_for_good "$RUNNING_BUILDS"; }

kept_tags() { print_file "$KEPT_TAGS"; }

# Sets KEPT_IMAGES to the names in both lists.
read_kept_images() {
    read_file "$KEPT_TAGS"
    KEPT_IMAGES=$FILE_TEXT
    read_file "$PULLED_IMAGES"
    KEPT_IMAGES+=" $FILE_TEXT"
}

has_kept_tags() { [ -e "$KEPT_TAGS" ]; }

add_kept_tag() { file_has_line "$KEPT_TAGS" "$1" || append_lines "$KEPT_TAGS" "$1"; } # TAG

write_kept_tags() { # TAGS
    local lines
    printf -v lines '%s\n' "$@"
    if [ "$#" -gt 0 ]; then put_setting "$KEPT_TAGS" "${lines%$'\n'}"; else remove_file "$KEPT_TAGS"; fi
}

# The names of the images that this script has pulled or created, and so may remove.
PULLED_IMAGES=$STATE/images

pulled_images() { print_file "$PULLED_IMAGES"; }

has_pulled_images() { [ -e "$PULLED_IMAGES" ]; }

add_pulled_images() { append_lines "$PULLED_IMAGES" "$@"; } # NAMES

write_pulled_images() { if [ "$#" -gt 0 ]; then write_private "$PULLED_IMAGES" "$@"; else remove_file "$PULLED_IMAGES"; fi; } # NAMES

has_pins() { [ -e "$PINS" ]; }

has_running_builds() { [ -e "$RUNNING_BUILDS" ]; }

running_builds() { print_file "$RUNNING_BUILDS"; }

write_running_builds() { put_list "$RUNNING_BUILDS" "$1"; } # LINES

# --- installed certificates ------------------------------------------------------------------------------------------
# Owns their folder.

# A folder for each container or process. A container mounts its folder, and a process gets a symbolic link to it.
CERTIFICATES=$ETC/certificates

# --- the claims to data ----------------------------------------------------------------------------------------------
# Owns the lists of the folders that services use or have left. Their lines are SERVICE<tab>FOLDER.

# The data of the installed services.
USED_DATA=$STATE/data
# The data that earlier services have left, until a deployment has reached all nodes.
LEFT_DATA=$STATE/left

# This text replaces the folder for a service that has no other data.
ANONYMOUS='an anonymous volume'

claims() { used_data && left_data; }

is_claimed() { has_line "$(claims | cut -f2)" "$1"; } # FOLDER

claimed_folders() { claims | cut -f2 | grep -vxF "$ANONYMOUS" | sort -u; }

# shellcheck disable=SC2016 # awk expands it
drop_claims() { # FOLDER [SERVICE]
    local record
    forget_identity "$1"
    for record in "$LEFT_DATA" "$USED_DATA"; do
        folder=$1 service=${2-} filter_lines "$record" awk -F"$TAB" '$2 != ENVIRON["folder"] || ENVIRON["service"] != "" && $1 != ENVIRON["service"]'
    done
}

has_left_data() { [ -e "$LEFT_DATA" ]; }

has_used_data() { [ -e "$USED_DATA" ]; }

used_data() { print_file "$USED_DATA"; }

left_data() { print_file "$LEFT_DATA"; }

write_used_data() { if [ -n "$1" ]; then put_setting "$USED_DATA" "$1"; else remove_file "$USED_DATA"; fi; } # LINES

add_left_data() { file_has_line "$LEFT_DATA" "$1$TAB$2" || append_lines "$LEFT_DATA" "$1$TAB$2"; } # SERVICE FOLDER

forget_left_data() { remove_file "$LEFT_DATA"; }

# --- the records of `rancher-gen deploy` -----------------------------------------------------------------------------
# Owns the topology that this node runs, the cluster's record, and its history.

# The topology that this node runs, as `rancher-gen deploy` describes it. The first line is a digest of the list of installed
# files, so the record is void after any other installation.
RECORD=$STATE/record
# JSON about the whole cluster, for the nodes that cannot report.
CLUSTER_RECORD=$STATE/cluster.json
# Its second line is JSON with the versions and the deployments. The first one is a summary for these scripts, with words
# NAME=VALUE: the `number`, `result` and `version` of the last deployment, and `rollback-to` while the cluster is rolled back.
HISTORY=$STATE/history

keep_record() {
    local text
    if [ ! -e "$HERE/record.json" ]; then return; fi
    find_digest_of_list
    text=$DIGEST$'\n'$(<"$HERE/record.json")
    read_file "$RECORD"
    if [ "$FILE_TEXT" != "$text" ]; then write_private "$RECORD" "$text"; fi
}

# Prints NODE<tab>SERVICE<tab>FOLDER for each folder in the cluster's record: the line of this node, or else of the first one.
# It serves only the moves without a line in `copies`. Their old nodes have no other record of them.
cluster_data() {
    grep -so '"[^"\]*\\t[^"\]*\\t[^"]*"' "$CLUSTER_RECORD" | sed 's/^"//; s/"$//; s/\\t/\t/g' |
        awk -F"$TAB" -v node="$NODE" '$1 == node || !($3 in lines) { lines[$3] = $0 } END { for (folder in lines) print lines[folder] }'
}

# Prints values of the summary with tabs between them, and fails if the first one is missing.
last_deployment() { # number|result|version|rollback-to...
    local summary name values=''
    IFS= read -r summary 2>/dev/null <"$HISTORY" || return
    for name in "$@"; do
        if [[ " $summary" =~ \ $name=([a-z0-9]+) ]]; then values+=${BASH_REMATCH[1]}; fi
        [ -n "$values" ] || return
        values+=$TAB
    done
    echo "${values%"$TAB"}"
}

# After a rollback, the operator's file can still have the release that failed.
command_to_install_again() {
    local number
    if number=$(last_deployment rollback-to); then operator_command rollback "--to $number"; else operator_command deploy; fi
}

record_is_valid() {
    local first_line
    [ -s "$RECORD" ] && IFS= read -r first_line <"$RECORD" && find_digest_of_list && [ "$first_line" = "$DIGEST" ]
}

# For a change of the installed files after which the services of the record still run.
renew_record() { find_digest_of_list; write_private "$RECORD" "$DIGEST" "$(tail -n1 "$RECORD")"; }

has_cluster_record() { [ -e "$CLUSTER_RECORD" ]; }

write_cluster_record() { [[ -e $CLUSTER_RECORD && $(<"$CLUSTER_RECORD") == "$1" ]] || write_private "$CLUSTER_RECORD" "$1"; } # JSON

has_history() { [ -e "$HISTORY" ]; }

write_history() { write_private "$HISTORY" "$2" "$1"; } # JSON SUMMARY

report_cluster_record() {
    local lines=() IFS=''
    if [ -s "$CLUSTER_RECORD" ]; then mapfile -t lines <"$CLUSTER_RECORD" && report cluster "${lines[*]-}"; fi
}

has_cluster_data() { read_file "$CLUSTER_RECORD" && [[ $FILE_TEXT == *'\t'* ]]; }

report_history() {
    report_file history "$HISTORY"
    if record_is_valid; then report_file record "$RECORD"; fi
}

# The files hold JSON. They are reported as text, so that a damaged one spoils nothing else.
report_file() { # KEY FILE
    local lines
    if [ -s "$2" ]; then mapfile -t lines <"$2" && report_string "$1" "${lines[${#lines[@]} - 1]}"; fi
}

# --- the copies of a move --------------------------------------------------------------------------------------------
# Owns their record.

# STATE<tab>FOLDER, and the id of --copy if there is one, for each folder of a move, until a service of this node uses it:
#   partial    a copy is arriving, or was interrupted
#   complete   a copy has arrived
#   stale      another node has newer data
COPIES=$STATE/copies

state_of_copy() { # FOLDER
    [ ! -e "$COPIES" ] || folder=$1 awk -F"$TAB" '$2 == ENVIRON["folder"] { print $1 }' "$COPIES"
}

# shellcheck disable=SC2016 # awk expands it
record_copy() { # FOLDER [STATE]: without a state, the folder leaves the record
    local line=${2:+$2$TAB$1${COPY:+$TAB$COPY}}
    if [ ! -e "$COPIES" ] && [ -n "$line" ]; then write_file "$COPIES" "$line" && return; fi
    folder=$1 line=$line filter_lines "$COPIES" awk -F"$TAB" '$2 != ENVIRON["folder"]; END { if (ENVIRON["line"] != "") print ENVIRON["line"] }'
}

has_copies() { [ -e "$COPIES" ]; }

copies() { print_file "$COPIES"; }

mark_copies_stale() { filter_lines "$COPIES" sed -E "s/^(complete|partial)$TAB([^$TAB]*).*/stale$TAB\\2/"; }

# --- drained targets -------------------------------------------------------------------------------------------------
# Owns their record.

# A file for each drained address. Its lines are the holder of the lock, the seconds to wait for sessions, and each BACKEND/SERVER.
DRAINED=/run/rancher-gen-drained

drained_targets() { tail -n+3 "$DRAINED/$1" 2>/dev/null; } # ADDRESS

count_sessions() { # ADDRESS
    ask_haproxy 'show stat' | awk -F, 'NR == FNR { own[$0]; next } { sub(/:second$/, "", $2) } ($1 "/" $2) in own { sum += $5 } END { print sum + 0 }' "$DRAINED/$1" -
}

# Prints the process id of HAProxy if it has drained targets.
draining_process() {
    if compgen -G "$DRAINED/*" >/dev/null; then haproxy_process; fi
}

record_drain() { write_file "$DRAINED/$1" "$HOLDER" "${@:2}"; } # ADDRESS SECONDS TARGETS

is_drained() { [ -e "$DRAINED/$1" ]; } # ADDRESS

drained_addresses() {
    local file
    for file in "$DRAINED"/*; do
        if [ -e "$file" ]; then echo "${file##*/}"; fi
    done
}

holder_of_drain() { head -n1 "$DRAINED/$1"; } # ADDRESS

seconds_of_drain() { sed -n 2p "$DRAINED/$1"; } # ADDRESS

forget_drain() { remove_file "$DRAINED/$1"; } # ADDRESS

# The lock keeps a repeated drain from undoing the return of a target.
with_drains_locked() { { flock 6 && "$@"; } 6<"$DRAINED"; } # COMMAND...

# --- data that the predecessor of this machine had -------------------------------------------------------------------
# Owns the list of these folders, and of the services that wait for them.

# A folder or volume on each line, until a service claims it.
EXPECTED=$STATE/expected-data
# NAME<tab>SERVICE for each container, process or job that waits for the data of a service.
HELD_BACK=$STATE/held-back

record_expected() { # FOLDER|VOLUME
    is_claimed "$1" || grep -qsxF -- "$1" "$EXPECTED" || append_lines "$EXPECTED" "$1"
}

is_held_back() { [ -e "$HELD_BACK" ] && has_line "$(cut -f1 "$HELD_BACK")" "$1"; } # NAME

expects_data() { [ -e "$EXPECTED" ]; }

is_expected() { file_has_line "$EXPECTED" "$1"; } # FOLDER|VOLUME

holds_back() { [ -e "$HELD_BACK" ]; }

# Prints NAME<tab>SERVICE, with one service for each name.
held_back() { sort -u -k1,1 "$HELD_BACK"; }

# A folder stays expected as long as any service that has it is held back.
write_held_back() { # LINES
    if [ -z "$1" ]; then change rm -f "$HELD_BACK" "$EXPECTED" && return; fi
    put_setting "$HELD_BACK" "$1"
    put_setting "$EXPECTED" "$(awk -F"$TAB" 'NR == FNR { held[$2]; next } $1 in held { print $2 }' "$HELD_BACK" "$HERE/installer/data" | grep -xFf "$EXPECTED")"
}

# --- fences ----------------------------------------------------------------------------------------------------------
# Owns the drop-ins that keep a service from starting until the next installation.

# Later names override earlier ones.
FENCE=zz-rancher-gen-moved.conf

write_fence() { # UNIT LINES
    write_file "$UNITS/$1.d/$FENCE" '# Data has moved from this node to another one. The next installation removes this file.' "${@:2}"
}

# --- the records of firewall.sh and guard.sh -------------------------------------------------------------------------
# Owns their reading.

FIREWALL_REPAIRED=/run/rancher-gen-firewall/repaired
FIREWALL_UNBANNED=/run/rancher-gen-firewall/unbanned

waits_for_confirmation() { live && [ -e "$STATE/firewall/unconfirmed" ]; }

GUARD_WAITING=/run/rancher-gen-waiting-for-data

# Succeeds if guard.sh has kept a container or a process from starting.
waits_for_guard() { [ -e "$GUARD_WAITING/$1" ]; } # NAME

# It says that the firewall is open for an update, or unconfirmed.
print_firewall_notice() { print_file "$STATE/firewall/notice"; }

time_of_firewall_repair() { time_of_firewall_event "$FIREWALL_REPAIRED"; }

time_of_ban_removal() { time_of_firewall_event "$FIREWALL_UNBANNED"; }

# Prints the seconds since 1970, and fails if there was no such event since the boot.
time_of_firewall_event() { # FILE
    local time
    read -r time 2>/dev/null <"$1" && [[ $time =~ ^[0-9]+$ ]] && echo "$time"
}

# Prints `report` or `enforce`, or nothing if the containers of that folder have no firewall.
container_firewall_of() { # FOLDER
    local line
    [ -e "$1/iptables/traffic.list" ] || return 0
    while IFS= read -r line; do
        if [[ $line == CONTAINER_FIREWALL=* ]]; then line=${line#*=} && echo "${line//\'/}"; fi
    done <"$1/iptables/firewall.conf"
}

# Prints LAST SEEN, SERVICE, ENTRY and DESTINATION of the recorded connections that a folder does not declare.
undeclared_connections() { bash "$1/iptables/traffic.sh" undeclared; } # FOLDER

# Succeeds if traffic.sh writes the /etc/hosts of the containers. Its folder stays when `container-firewall` goes.
has_container_names() { [ -d "$STATE/hosts" ] && [ -e "$ETC/iptables/traffic.sh" ]; }

# --- the last healthy folder -----------------------------------------------------------------------------------------
# Owns the copy of it.

# It has the empty file `healthy`, unless it is the folder of a first installation that has not ended.
KEPT_FOLDER=$STATE/folder
# People run it to go back or to uninstall.
KEPT_INSTALLER=$KEPT_FOLDER/install.sh
KEPT_PORTS=$KEPT_FOLDER/ports.list
KEPT_TRAFFIC_LIST=$KEPT_FOLDER/iptables/traffic.list

# `status` and the watcher bring a node.conf that has little more than the node's name.
kept_setting() { sed -n "s/^$1=//p" "$KEPT_FOLDER/node.conf" 2>/dev/null; } # NAME

kept_file() { echo "$KEPT_FOLDER/$1"; } # PATH in the folder

was_healthy() { [ -e "$KEPT_FOLDER/healthy" ]; }

is_kept_folder() { [ "$HERE" = "$KEPT_FOLDER" ]; }

forget_folder() { change rm -rf "$KEPT_FOLDER"; }

is_kept_port() { file_has_line "$KEPT_PORTS" "$1"; } # LINE of ports.list

way_back_command() { echo "$KEPT_INSTALLER --hand-back"; }

copy_this_folder() { # TO healthy|first
    local name
    { [ ! -e "$1" ] || rm -rf "$1"; } && cp -a "$HERE" "$1" && chown -R root:root "$1" || return
    # These belong to one deployment.
    rm -f "$1/pins" "$1/salt"
    # The installers of all versions read this record.
    [ ! -e "$1/installer/ports.list" ] || cp "$1/installer/ports.list" "$1/" || return
    for name in $SETS; do
        [ -e "$1/iptables/$name.ipset" ] || cp "$HERE/../../cluster/iptables/$name.ipset" "$1/iptables/" || return
    done
    if [ "$2" = healthy ]; then : >"$1/healthy" || return; fi
    find "$1" ! -type l -exec sync {} +
}

# A copy of this folder stays on the node: the last one whose containers were healthy, to go back to and to uninstall with.
keep_folder() { # healthy|first
    local new=$KEPT_FOLDER.new
    if ! live || is_kept_folder; then return; fi
    if [ "$1" = first ] && [ -e "$KEPT_FOLDER" ]; then return; fi
    if change copy_this_folder "$new" "$1" 2>/dev/null; then
        change rm -rf "$KEPT_FOLDER" && change mv "$new" "$KEPT_FOLDER"
    else
        change rm -rf "$new"
        say "  $KEPT_FOLDER keeps the version before, because the disk is full"
    fi
}

# This folder no longer names a server that moves away.
with_installed_clients() { # COMMAND
    local CLIENTS=()
    # shellcheck source=/dev/null
    mapfile -t CLIENTS < <(. "$KEPT_FOLDER/node.conf" 2>/dev/null && printf '%s\n' ${CLIENTS[@]+"${CLIENTS[@]}"})
    "$@" # never empty
}

# Sets INSTALLED_ADDRESS. The kept folder is the last healthy one, so it counts only on a node without a firewall.
find_installed_address() {
    local file pattern=$'\n'"ADDRESSES=['\"]*([0-9.]+)"
    for file in "$ETC/iptables/firewall.conf" "$KEPT_FOLDER/node.conf"; do
        read_file "$file"
        if [[ $'\n'$FILE_TEXT =~ $pattern ]]; then INSTALLED_ADDRESS=${BASH_REMATCH[1]} && return; fi
    done
    return 1
}

# --- the format of the records ---------------------------------------------------------------------------------------
# Owns its number, and the run of the migrations. Afterwards each reader finds the format of this installer.

# The number of the last migration that the records have had. Without this file, it is 0.
FORMAT_RECORD=$STATE/format
# A run that changes nothing keeps the converted records in a folder with this name and a suffix, until it ends.
PREVIEWS=/run/rancher-gen-preview
PREVIEW_FOLDER=''

# It comes before the first reader, and after the lock of the installer.
migrate_records() {
    local format IS_POSTPONED=''
    read_file "$ROOT$FORMAT_RECORD"
    format=${FILE_TEXT:-0}
    [[ $format =~ ^(0|[1-9][0-9]{0,8})$ ]] || die "$FORMAT_RECORD is damaged, and nothing was changed. Remove it, then run this again"
    if [ "$format" -gt "${#MIGRATIONS[@]}" ]; then
        die "a later rancher-gen has written the records of this node, and nothing was changed. They have the format $format, and this one knows up to ${#MIGRATIONS[@]}. Update rancher-gen"
    fi
    if ! live; then return; fi
    while [ "$format" -lt "${#MIGRATIONS[@]}" ]; do
        format=$((format + 1))
        "${MIGRATIONS[format]}"
        # An empty machine stays empty. A full disk must not stop the command that frees it, and the next run repeats the migration.
        if has_list && [ -z "$IS_POSTPONED" ]; then change replace_file 022 "$FORMAT_RECORD" "$format" 2>/dev/null || true; fi
    done
}

record_format() { if live; then put_setting "$FORMAT_RECORD" "${#MIGRATIONS[@]}"; fi; }

# A run that changes nothing points the variable to a copy in memory instead.
convert_record() { # VARIABLE with the path, UMASK, LINES
    if [ -z "$DRY" ]; then
        change replace_file "$2" "${!1}" "${@:3}" || cannot_write "${!1}"
    else
        preview_record "$1" "${@:3}" || cannot_write "$PREVIEWS"
    fi
}

preview_record() { # VARIABLE LINES
    [ -n "$PREVIEW_FOLDER" ] || PREVIEW_FOLDER=$(mktemp -d "$PREVIEWS.XXXXXX") || return
    printf -v "$1" %s "$PREVIEW_FOLDER/$1"
    create_file 077 "${!1}" "${@:2}"
}

# --- gates -----------------------------------------------------------------------------------------------------------
# Owns their folder.

# `rows` has FRONTEND<tab>first|last<tab>LINE. The subfolders have copies of the pages and passwords in these lines.
GATES=/etc/haproxy/gates

has_gates() { [ -e "$GATES/rows" ]; }

gate_rows() { print_file "$GATES/rows"; }

write_gate_rows() { write_file "$GATES/rows" "$1"; } # ROWS

forget_gates() { if [ -e "$ROOT$GATES" ]; then change rm -rf "${ROOT}${GATES:?}"; fi; }

# A proxy that is in only one of the versions can lack a file. With an empty one, it refuses everybody.
copy_gate_files() { # ROWS
    local copy path source
    while read -r copy; do
        path=/etc/haproxy${copy#"$GATES"}
        for source in ${FILLED_FILES:+"$FILLED_FILES$path"} "$HERE"/processes/*/files"$path" "$path" "$copy" /dev/null; do
            if [ -e "$source" ]; then break; fi
        done
        if [ "$source" != "$copy" ]; then { change install -D -m 600 "$source" "$copy" && change sync "$copy"; } || cannot_write "$copy"; fi
    done < <(grep -o "$GATES/[a-z]*/[0-9a-z.]*" <<<"$1")
}

# --- services that wait ----------------------------------------------------------------------------------------------
# Owns the list of the services that stay as they are.

# The services that stay as they are until their job has succeeded, a name on each line. job.sh keeps Compose from changing them.
HOLD=$STATE/held

# systemd runs each job as a unit. So a job outlives a lost connection, and never runs twice at the same time.
# The services that this run leaves as they are.
HELD=''

# The names in that file, with spaces between them.
ON_HOLD=''

read_hold() { read_file "$ROOT$HOLD" && ON_HOLD=${FILE_TEXT//$'\n'/ }; }

is_held() { [[ " $HELD " == *" $1 "* ]]; }

write_hold() { write_file "$ROOT$HOLD" "$(printf '%s\n' "$@" | sort -u)"; } # NAMES

has_hold() { [ -e "$ROOT$HOLD" ]; }

is_on_hold() { [[ " $ON_HOLD " == *" $1 "* ]]; } # NAME

forget_hold() { remove_file "$ROOT$HOLD"; }

# --- the identities of data ------------------------------------------------------------------------------------------
# Owns their record, and its comparison with the folders that are in its place.

# IDENTITY<tab>FOLDER for each claimed folder that a service has started on.
IDENTITIES=/var/lib/rancher-gen/identities
# A line for each of these folders that has had no file since the last installation, and so has nothing to lose.
WITHOUT_FILES=/var/lib/rancher-gen/without-files
# TIME<tab>FOLDER for each copy that the guard has taken for the data.
ACCEPTED_COPIES=/run/rancher-gen-accepted-copies

has_accepted_copies() { [ -s "$ACCEPTED_COPIES" ]; }

accepted_copies() { print_file "$ACCEPTED_COPIES"; }

was_without_files() { file_has_line "$WITHOUT_FILES" "$1"; } # FOLDER|VOLUME

folders_without_files() { print_file "$WITHOUT_FILES"; }

write_folders_without_files() { put_list "$WITHOUT_FILES" "$1"; } # LINES

recorded_identity() { # FOLDER|VOLUME
    local identity folder
    [ -e "$IDENTITIES" ] || return
    while IFS=$TAB read -r identity folder; do
        if [ "$folder" = "$1" ]; then echo "$identity" && return; fi
    done <"$IDENTITIES"
    return 1
}

# Prints one of these words:
#   recorded    the path has the recorded folder, or nothing tells otherwise
#   unmounted   it has another folder, and its disk is not mounted
#   empty       it has no folder, or another one without files
#   copied      it has a copy of the recorded folder, or that folder had nothing to copy
#   replaced    it has another folder with other files, such as a database that has started anew
state_of_data() { # FOLDER|VOLUME PATH
    local recorded present
    recorded=$(recorded_identity "$1")
    if [ -n "$recorded" ]; then present=$(identity_of "$2"); else present=''; fi
    # An identity can have whole seconds. No migration can add the fraction, because the disk need not be mounted.
    if [[ $present == "$recorded" || ${present%.*} == "${recorded%.000000000}" ]]; then
        echo recorded
    elif missing_mount_of "$2" >/dev/null; then
        echo unmounted
    elif was_without_files "$1"; then
        echo copied
    elif is_empty "$2"; then
        echo empty
    # An inode can change with each mount, and an editor replaces a single file whenever it saves.
    elif [[ $recorded == *.* && $present == *.* && -d $2 ]]; then
        if has_copied_files "$2" "$recorded"; then echo copied; else echo replaced; fi
    else
        echo recorded
    fi
}

# shellcheck disable=SC2016 # awk expands it
forget_identity() { folder=$1 filter_lines "$IDENTITIES" awk -F"$TAB" '$2 != ENVIRON["folder"]'; } # FOLDER|VOLUME

has_identities() { [ -e "$IDENTITIES" ]; }

identified_folders() { has_identities && cut -f2 "$IDENTITIES"; }

write_identities() { put_list "$IDENTITIES" "$1"; } # LINES

# For guard.sh, which has no `change`: the folder at a path has files now, and is the data. The first record has to be right before the second changes.
# shellcheck disable=SC2016 # awk expands it
accept_files() { # FOLDER|VOLUME PATH
    local identity
    identity=$(identity_of "$2") || return
    was_without_files "$1" || printf '%(%s)T\t%s\n' -1 "$1" >>"$ACCEPTED_COPIES"
    folder=$1 rewrite_record "$IDENTITIES" awk -F"$TAB" -v OFS="$TAB" -v identity="$identity" '$2 == ENVIRON["folder"] { $1 = identity } 1'
    # A removal needs no room on the disk, and protects more folders than necessary.
    if was_without_files "$1"; then folder=$1 rewrite_record "$WITHOUT_FILES" awk '$0 != ENVIRON["folder"]' || rm -f "$WITHOUT_FILES"; fi
}

rewrite_record() { "${@:2}" "$1" >"$1.new" && sync "$1.new" && mv -f "$1.new" "$1" && sync "${1%/*}"; } # FILE COMMAND...

# --- the list of installed files -------------------------------------------------------------------------------------
# Owns the record `installed`, and the question whether a file is ours.

# DIGEST, two spaces and PATH for each installed file, and `folder`, two spaces and PATH for each folder that was created for them.
# An empty list is damaged.
LIST=$STATE/installed

has_list() { [ -e "$ROOT$LIST" ]; }

has_empty_list() { has_list && [ ! -s "$ROOT$LIST" ]; }

list_lines() { print_file "$ROOT$LIST"; }

list_line_of() { list_lines | awk -v target="$1" 'substr($0, 67) == target'; } # TARGET

listed_folders() { list_lines | grep '^folder '; }

find_digest_of_list() { find_digest "$ROOT$LIST"; }

forget_list() { remove_file "$ROOT$LIST"; }

read_list() { # sets LIST_LINES, and LISTED to the targets of earlier runs
    local line
    LIST_LINES=() LISTED=()
    if has_list; then mapfile -t LIST_LINES <"$ROOT$LIST"; fi
    for line in ${LIST_LINES[@]+"${LIST_LINES[@]}"}; do
        if [ "${line:64:3}" = '  /' ] && [[ $line != 'folder '* ]]; then LISTED+=("${line:66}"); fi
    done
}

listed() { # all targets of earlier runs
    local LIST_LINES LISTED
    read_list
    if [ -n "${LISTED[*]-}" ]; then printf '%s\n' "${LISTED[@]}" | sort -u; fi # never empty
}

write_list() { # LINES
    local lines
    if [ -n "$DRY" ]; then return; fi
    printf -v lines '%s\n' "$@"
    { lines=$(sort -u) lines=${lines#$'\n'}; } <<<"$lines"
    [ -n "$lines" ] || cannot_write "$ROOT$LIST"
    # With the digest of a file, other users could test guesses of its secret.
    if [ -n "$FILLED_FILES" ]; then write_private "$ROOT$LIST" "$lines"; else write_file "$ROOT$LIST" "$lines"; fi
}

# Succeeds if a file on the disk is as we installed it, now or in an interrupted run, or if we have a copy of it.
ours() { # TARGET [its DIGEST]
    local DIGEST=${2-}
    if is_original "$1"; then return; fi
    has_list && { [ -n "$DIGEST" ] || find_digest "$ROOT$1"; } && file_has_line "$ROOT$LIST" "$DIGEST  $1"
}

# --- the lock of the installer ---------------------------------------------------------------------------------------
# Owns the file that allows one change at a time.

LOCK=/run/rancher-gen-install.lock

announce_other_run() {
    local name process
    read_installed_jobs
    for name in $INSTALLED_JOBS; do
        if [ -e "$UNITS/rancher-gen-job@$name.timer" ] || ! job_is_running "$name"; then continue; fi
        announce_wait "the job $name, which an earlier run has started" "$(job_remedy "$name")"
        return
    done
    read -r process <"$LOCK"
    announce_wait 'another install.sh on this host' "${process:+To end it, run on $NODE: kill $process}"
}

# Descriptor 8 is the lock. Its file has the id of the process that holds it.
lock_installer() {
    exec 8>>"$LOCK" || exit 1
    if ! flock -n 8; then
        # The standard output of --send is an archive.
        if [ "$ACTION" = send ]; then announce_other_run >&2; else announce_other_run; fi
        flock 8 || die "$LOCK cannot be locked"
    fi
    echo "$$" >"$LOCK"
}

# --- the runs of jobs ------------------------------------------------------------------------------------------------
# Owns their records. job.sh writes some of them.

# A folder for each job, with these files:
#   secrets.env             its own copy, so that it gets new secrets before the services do
#   last, previous          the version, the start in seconds since 1970, and at the end the exit code, of its last two runs
#   succeeded, elsewhere    the versions that have succeeded here, and on other nodes
#   before-rerun            the successes that a rerun has set aside
#   borrowed                the image and the id of its build, while the tag names that of the running containers
JOBS=$STATE/jobs

is_due() { # JOB
    [ "$(job_field "$1" 3)" = once ] || return
    [ ! -s "$ROOT$JOBS/$1/succeeded" ] || ! grep -qsxF "$(job_field "$1" 2)" "$ROOT$JOBS/$1/succeeded" "$ROOT$JOBS/$1/before-rerun"
}

# Sets the successes of a job aside. They count again when job.sh has recorded a new one.
record_rerun() { # JOB
    [[ $1 =~ ^[[:alnum:]][[:alnum:]_.-]*$ ]] || die "expected \`rerun JOB\`, and not: rerun $1"
    if [ ! -s "$ROOT$JOBS/$1/succeeded" ]; then return; fi
    append_lines "$ROOT$JOBS/$1/before-rerun" "$(<"$ROOT$JOBS/$1/succeeded")"
    write_file "$ROOT$JOBS/$1/succeeded"
}

# Counts the run on another node as this node's own. An earlier failure here is no problem any more.
adopt_success() { # JOB VERSION
    [[ "$1 $2" =~ ^[[:alnum:]][[:alnum:]_.-]*\ [0-9a-f]+$ ]] || die "expected \`succeeded JOB VERSION\`, and not: succeeded $*"
    grep -qsxF "$2" "$ROOT$JOBS/$1/succeeded" || append_lines "$ROOT$JOBS/$1/succeeded" "$2"
    write_file "$ROOT$JOBS/$1/last" "$2 $(date +%s) 0"
}

# A deployment names the jobs that have succeeded on all their nodes. Without one, the records of this node decide.
has_succeeded() { # JOB VERSION NODE
    if [ "$3" = "$NODE" ] && is_due "$1"; then return 1; fi
    if [[ " $SUCCEEDED " == *" $1 "* ]]; then return 0; fi
    [ "$JOB_OPTION" != hold ] && { [ "$3" = "$NODE" ] || grep -qsxF "$2" "$ROOT$JOBS/$1/elsewhere"; }
}

record_successes_elsewhere() {
    local job version node
    while IFS=$TAB read -r _ job version node; do
        if [ "$node" = "$NODE" ] || [[ " $SUCCEEDED " != *" $job "* ]] || grep -qsxF "$version" "$ROOT$JOBS/$job/elsewhere"; then continue; fi
        append_lines "$ROOT$JOBS/$job/elsewhere" "$version"
    done < <(wait_list)
}

forget_borrowed_tag() { remove_file "$ROOT$JOBS/$1/borrowed"; } # JOB

# Prints when the last run began, in seconds since 1970, and its exit code if it has one.
last_run() { # JOB
    local began code
    read -r _ began code 2>/dev/null <"$ROOT$JOBS/$1/last" || return
    # Old versions of systemd skip the last command of a unit that has failed.
    if [ -z "$code" ] && unit_has_state "$(job_unit "$1")" failed; then code=$(property "$(job_unit "$1")" ExecMainStatus | grep -vx 0); fi
    echo "$began $code"
}

secrets_file_of_job() { echo "$JOBS/$1/secrets.env"; } # JOB

write_job_secrets() { if [ -z "$2" ]; then remove_file "$JOBS/$1/secrets.env"; else write_private "$JOBS/$1/secrets.env" "$2"; fi; } # JOB TEXT

# The other records of a removed job stay, because a rollback can bring it back.
forget_secrets_of_removed_jobs() {
    local path
    for path in "$JOBS"/*/secrets.env; do
        if [ ! -e "$path" ]; then continue; fi
        path=${path%/*}
        if [ -z "$(job_field "${path##*/}" 1)" ]; then remove_file "$path/secrets.env"; fi
    done
}

record_borrowed_tag() { write_file "$JOBS/$1/borrowed" "$2 $3"; } # JOB IMAGE ID

borrowed_build() { print_file "$JOBS/$1/borrowed" | awk -v image="$2" '$1 == image { print $2 }'; } # JOB IMAGE

version_of_last_run() { # JOB
    local version
    read -r version _ <"$JOBS/$1/last" && echo "$version"
}

# Fails if that run has no exit code.
code_of_previous_run() { # JOB
    local code
    read -r _ _ code 2>/dev/null <"$JOBS/$1/previous" && [ -n "$code" ] && echo "$code"
}

# --- the lock of a deployment -------------------------------------------------------------------------------------
# Owns the file that tells which deployment may change this node.

# Its lines are the holder, the uptime at which it expires, the holder's folder, and `planning` until the steps begin.
# A change of the clock does not affect it.
DEPLOYMENT=/run/rancher-gen-deployment

# Descriptor 7 makes reading and writing the lock one step.
read_lock() { # sets LOCK_HOLDER, LOCK_FOLDER, LOCK_STATE and UPTIME; succeeds if the lock has not expired
    local expiry=0
    LOCK_HOLDER='' LOCK_FOLDER='' LOCK_STATE=''
    IFS=. read -r UPTIME _ </proc/uptime
    if [ -e "$DEPLOYMENT" ]; then { IFS= read -r LOCK_HOLDER && read -r expiry && read -r LOCK_FOLDER && read -r LOCK_STATE; } <"$DEPLOYMENT"; fi
    LOCK_SECONDS=$((expiry - UPTIME))
    [ "$LOCK_SECONDS" -gt 0 ]
}

report_lock() { report lock "{\"holder\":$(json "$LOCK_HOLDER"),\"seconds\":$LOCK_SECONDS}"; }

refuse_if_locked() {
    if ! read_lock || [ "$LOCK_HOLDER" = "$HOLDER" ]; then return; fi
    report_lock
    die "a deployment by $LOCK_HOLDER holds the lock of this node, and nothing was changed. Wait until it has ended. If it was interrupted, the lock expires in $LOCK_SECONDS s"
}

# `rancher-gen deploy` keeps its files and the new secrets in a folder that has the lock's name and a suffix.
remove_holder_folder() {
    if [[ $LOCK_FOLDER == "$DEPLOYMENT".*/nodes/* ]]; then rm -rf "${LOCK_FOLDER%/nodes/*}"; fi
}

# Only the first call takes the lock. If another deployment had it meanwhile, the holder's plan is out of date.
hold_lock() { # take|renew
    { exec 7>"$DEPLOYMENT.guard" && flock 7; } || die "$DEPLOYMENT.guard cannot be locked"
    refuse_if_locked
    if [ "$LOCK_HOLDER" != "$HOLDER" ]; then
        [ "$1" = take ] || die "this deployment has lost the lock of this node. Run it again"
        if is_rebooting; then die "this node is about to reboot. Run this again when it is back"; fi
        remove_holder_folder
    fi
    if [[ $1 == take || -n $IS_PLANNING ]]; then write_lock planning; else write_lock changing; fi
    exec 7>&-
}

# An interrupted command releases no lock, and would leave the secrets of another environment here.
# The lock can also lapse for a while during the survey, when a package is installed.
forget_other_storage() {
    trap '' HUP
    while { read_lock || [ "$LOCK_SECONDS" -gt -240 ]; } && [ "$LOCK_HOLDER" = "$HOLDER" ]; do sleep 5; done
    rm -f "${HERE%/nodes/*}/other-storage.env"
}

write_lock() { # STATE
    { printf '%s\n' "$HOLDER" "$((UPTIME + LEASE))" "$HERE" "$1" >"$DEPLOYMENT.new" && mv -f "$DEPLOYMENT.new" "$DEPLOYMENT"; } ||
        die "$DEPLOYMENT cannot be written"
}

overwrite_lock() {
    { exec 7>"$DEPLOYMENT.guard" && flock 7; } || die "$DEPLOYMENT.guard cannot be locked"
    read_lock
    write_lock planning
    exec 7>&-
}

# The former holder can be in the middle of a step, which needs its files. Afterwards a script refuses each of its calls,
# also when this deployment has ended.
take_lock_over() {
    local folder reply
    read_lock
    folder=$LOCK_FOLDER
    overwrite_lock
    exec 8>>"$LOCK" || exit 1
    flock -n 8 || announce_other_run
    until flock --timeout 10 8; do overwrite_lock; done
    if [[ $folder != "$DEPLOYMENT".*/nodes/* || $folder == "$HERE" ]]; then return; fi
    reply="result {\"lock\":{\"holder\":$(json "$HOLDER"),\"seconds\":0}}"
    rm -rf "${folder%/nodes/*}" && mkdir -p "$folder" &&
        printf 'echo %q >&2; echo %q; exit 1\n' "$HOLDER has taken the lock over, so this deployment changes nothing more" "$reply" >"$folder/install.sh"
}

release_lock() {
    { exec 7>"$DEPLOYMENT.guard" && flock 7; } || die "$DEPLOYMENT.guard cannot be locked"
    read_lock
    if [ "$LOCK_HOLDER" = "$HOLDER" ]; then
        if [ -e "$HERE.switches" ] && compgen -G "$ETC/processes/*/members/switch" >/dev/null; then : >"$LAST_SWITCH"; fi
        rm -f "$DEPLOYMENT"
        remove_holder_folder
    fi
    exec 7>&-
}

# The time of this file tells a planned switch from a failover.
LAST_SWITCH=$STATE/last-switch

expect_switch() { change_lock create_file 022 "$HERE.switches"; }

time_of_last_switch() { stat -c %Y "$LAST_SWITCH" 2>/dev/null || echo 0; }

respect_lock() {
    case $ACTION/${HOLDER:+holder}/$DRY in
    unlock/* | take-lock/*) ;;
    inspect/holder/* | status/holder/*)
        change_lock hold_lock take
        if [ -e "${HERE%/nodes/*}/other-storage.env" ]; then change_lock forget_other_storage </dev/null >/dev/null 2>&1 4>&- 5>&- & fi
        ;;
    */holder/*) change_lock hold_lock renew ;;
    */yes) if read_lock; then report_lock; fi ;;
    # A timer could start the job too.
    run/*) { read_lock && [ "$LOCK_STATE" = planning ]; } || refuse_if_locked ;;
    *) refuse_if_locked ;;
    esac
}

unlock() { change_lock release_lock; }

take_lock() { if [ -n "$HOLDER" ]; then change_lock take_lock_over; else usage; fi; }

# --- the drop-in for sshd --------------------------------------------------------------------------------------------
# Owns its two forms. Until the confirmation, it only includes a file in /run, so that a reboot brings the passwords back too.

# sshd takes the first value of each setting, and cloud-init writes 50-cloud-init.conf. Source: sshd_config(5).
SSHD_DROP_IN=/etc/ssh/sshd_config.d/00-rancher-gen.conf
UNCONFIRMED_LOGINS=/run/rancher-gen-logins/sshd.conf
# Before OpenSSH 8.7, the last two are separate settings.
ONLY_KEYS=('PasswordAuthentication no' 'KbdInteractiveAuthentication no' 'ChallengeResponseAuthentication no')

has_confirmed_logins() { file_has_line "$SSHD_DROP_IN" "${ONLY_KEYS[0]}"; }

has_unconfirmed_logins() { [ -e "$UNCONFIRMED_LOGINS" ]; }

write_unconfirmed_logins() {
    write_file "$UNCONFIRMED_LOGINS" "${ONLY_KEYS[@]}" # never empty
    # With SELinux, sshd cannot read a file with the label of /run, and would end.
    if [ -e /sys/fs/selinux/enforce ]; then run chcon -R --reference=/etc/ssh/sshd_config "${UNCONFIRMED_LOGINS%/*}"; fi
    write_file "$SSHD_DROP_IN" "Include ${UNCONFIRMED_LOGINS%/*}/*.conf"
}

write_confirmed_logins() {
    write_file "$SSHD_DROP_IN" '# Written by rancher-gen deploy, after a login with a key. It stays after an uninstall.' "${ONLY_KEYS[@]}" # never empty
    remove_file "$UNCONFIRMED_LOGINS"
}

forget_unconfirmed_logins() {
    if ! has_confirmed_logins; then remove_for_good "$SSHD_DROP_IN"; fi
    remove_file "$UNCONFIRMED_LOGINS"
}

# A unit of its own outlasts the connection.
# shellcheck disable=SC2016 # the inner shell expands it
schedule_return_of_passwords() { # NAME of the timer; COMMAND... that reloads sshd
    local timer=$1
    run systemd-run --unit="$timer" --on-active="$WAY_BACK" --timer-property=AccuracySec=1s \
        /bin/sh -c 'unlink "$0" && exec "$@"' "$UNCONFIRMED_LOGINS" "${@:2}"
}

# --- the machine that was installed ----------------------------------------------------------------------------------
# Owns its record, which tells it from a machine with a copy of its disk.

# A digest of /etc/machine-id, and the node's address if the machine had that. Without this record, no machine is a copy.
# The hardware's UUID is left out, because a provider can change it without any copy.
MACHINE_RECORD=/var/lib/rancher-gen/machine
MACHINE_ID=/etc/machine-id

find_system_id() { read_file "$MACHINE_ID" && find_digest_of rancher-gen "$FILE_TEXT"; } # sets DIGEST

# machine-id(5) asks programs not to publish the id itself.
machine_in_backups() { { echo rancher-gen && cat "$MACHINE_ID" /sys/class/dmi/id/product_uuid; } 2>/dev/null | sha256sum | cut -c1-8; }

# Without an answer, the backups and the alerts go on.
lacks_address() { # ADDRESS
    local found
    found=$(ip -o address show to "$1" 2>/dev/null) && [ -z "$found" ]
}

record_machine() {
    local address=${MACHINE_ADDRESS:-${ADDRESSES%% *}}
    if lacks_address "$address"; then address=''; fi
    find_system_id
    put_setting "$MACHINE_RECORD" "$DIGEST $address"
}

# Sets DIFFERENCE. A copy cannot tell itself from a server that has got a new address: only a deployment decides that.
is_other_machine() {
    local id address
    read -r id address 2>/dev/null <"$MACHINE_RECORD" || return 1
    if [ -n "$address" ] && lacks_address "$address"; then
        DIFFERENCE="this machine lacks the address $address, with which it was installed"
        return 0
    fi
    find_system_id
    DIFFERENCE='this machine has another machine-id than at its installation'
    [ "$DIGEST" != "$id" ]
}

# --- the key of the members of a database ----------------------------------------------------------------------------
# Owns its file, a private key as PEM. postgres/certificate.sh signs the certificates of etcd and Patroni with it.

MEMBER_KEY=$STATE/member-key

report_member_key() { if [ -s "$MEMBER_KEY" ]; then report_string member-key-digest "$(digest "$MEMBER_KEY")"; fi; }

export_member_key() {
    local key
    if [ ! -s "$MEMBER_KEY" ]; then
        key=$(openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256) || die 'openssl cannot create the key of the members'
        write_private "$MEMBER_KEY" "$key"
    fi
    read_file "$MEMBER_KEY"
    report_string member-key "$FILE_TEXT"
}

import_member_key() { # with the key on standard input
    local key
    key=$(openssl pkey) || die 'the key of the members has not arrived completely'
    write_private "$MEMBER_KEY" "$key"
}

# --- the installed mesh ----------------------------------------------------------------------------------------------
# Owns the place of its script, its key and its members. mesh.sh writes them.

MESH_FOLDER=/var/lib/rancher-gen/mesh

has_mesh() { [ -e "$MESH_FOLDER/mesh.sh" ]; }

installed_mesh() { bash "$MESH_FOLDER/mesh.sh" "$@"; } # ARGUMENTS

# Prints NAME ADDRESS ENDPOINT PUBLIC-KEY of each member, also of this node.
mesh_members() { print_file "$MESH_FOLDER/members"; }

# Sets JOINED_ADDRESS to this node's address in the tunnel.
# shellcheck disable=SC2034 # guard.sh and mesh.sh do not use it
find_joined_address() {
    local pattern=$'\n'"ADDRESS=['\"]*([0-9.]+)"
    read_file "$MESH_FOLDER/mesh.conf"
    [[ $FILE_TEXT =~ $pattern ]] && JOINED_ADDRESS=${BASH_REMATCH[1]}
}

# --- the migrations --------------------------------------------------------------------------------------------------
# Owns the conversion of old records. The number of a migration is the format that it leads to, so new ones go at the end.
#
# A migration writes through `convert_record`, and leaves a record alone that has its format already. So it can be repeated.
# It needs neither Docker nor systemd, and has to expect a folder with nothing but install.sh and node.conf.
# If it needs more, it sets IS_POSTPONED, and the next run tries again.

MIGRATIONS=(
    [1]=drop_invalid_addresses
    [2]=renew_kept_installer
    [3]=add_kept_ports
    [4]=add_summary_to_history
)

# `taken-over` could have the words that Docker 29 prints for an absent address.
drop_invalid_addresses() {
    read_file "$TAKEN"
    if [[ $FILE_TEXT != *'=invalid '* ]]; then return; fi
    convert_record TAKEN 022 "$(sed -E "s/$US--(gateway|ip-range|ip6?)=invalid (IP|Prefix)//g" "$TAKEN")"
}

# A kept installer without --checksum knows no fence. It would start a service on data that has moved, or hand the node back.
renew_kept_installer() {
    if [ ! -e "$KEPT_INSTALLER" ] || grep -qe --checksum "$KEPT_INSTALLER"; then return; fi
    # That folder has the installer's files at its top.
    { change ln -sfn . "$KEPT_FOLDER/installer" && copy_whole "$HERE/install.sh" "$KEPT_INSTALLER"; } || cannot_write "$KEPT_INSTALLER"
}

# The kept folder had no ports.list. Where a service chooses its own address, a helper of it can hold the port, so these count as kept.
add_kept_ports() {
    local lines
    if [ ! -e "$KEPT_FOLDER" ] || [ -e "$KEPT_PORTS" ]; then return; fi
    if [ ! -e "$HERE/installer/ports.list" ]; then IS_POSTPONED=yes && return; fi
    if lines=$(grep -s ' unknown$' "$HERE/installer/ports.list"); then convert_record KEPT_PORTS 022 "$lines"; fi
}

# `history` had only the line of JSON. Its topologies cannot match, because their quotes are escaped.
add_summary_to_history() {
    local json deployment name summary=''
    local -A value_of=()
    if ! IFS= read -r json 2>/dev/null <"$HISTORY" || [[ $json != '{'* ]]; then return; fi
    # The maps of images can have a service with the name of a field.
    deployment=$(grep -os 'deployments":\[{.*' "$HISTORY" | sed -E 's/:\{[^{}]*\}//g; s/\}.*//')
    for name in number result version is-rollback; do
        if [[ $deployment =~ \"$name\":\"?([a-z0-9]+) && ${BASH_REMATCH[1]} != null ]]; then value_of[$name]=${BASH_REMATCH[1]}; fi
    done
    if [ "${value_of[is-rollback]-}/${value_of[result]-}" = true/done ]; then value_of[rollback-to]=${value_of[number]-}; fi
    for name in number result version rollback-to; do
        if [ -n "${value_of[$name]-}" ]; then summary+=${summary:+ }$name=${value_of[$name]}; fi
    done
    convert_record HISTORY 077 "$summary" "$json"
}

# --- the stops for a copy of data ------------------------------------------------------------------------------------
# Owns the lists of what has to start again.

# USER<tab>FOLDER for each container or unit that is stopped during a copy.
STOPPED=$STATE/stopped-for-move
# The jobs whose timers are stopped during a copy.
PAUSED=$STATE/paused-for-move
# FINGERPRINT<tab>FOLDER for each folder at the start of its copy. A reboot can start its users, and removes this file.
SENT=/run/rancher-gen-sent

add_stopped_user() { append_lines "$STOPPED" "$1$TAB$2"; } # USER FOLDER

has_stopped_users() { [ -e "$STOPPED" ]; }

stopped_users() { cut -f1 "$STOPPED" | sort -u; }

was_stopped_for_copy() { grep -qswF "$1" "$STOPPED"; } # USER

# A line without a folder counts for every folder.
# shellcheck disable=SC2016 # awk expands it
forget_users_of() { folder=$1 filter_lines "$STOPPED" awk -F"$TAB" 'NF > 1 && $2 != ENVIRON["folder"]'; } # FOLDER

forget_stopped_users() { remove_file "$STOPPED"; }

add_sent() { append_lines "$SENT" "$1$TAB$2"; } # FINGERPRINT FOLDER

sent_fingerprint() { folder=$1 awk -F"$TAB" '$2 == ENVIRON["folder"] { sum = $1 } END { print sum }' "$SENT" 2>/dev/null; } # FOLDER

has_restarted_since_copy() { [ ! -e "$SENT" ] && grep -qs . "$STOPPED"; }

forget_sent() { remove_file "$SENT"; }

add_paused_job() { append_lines "$PAUSED" "$1"; } # JOB

has_paused_jobs() { [ -e "$ROOT$PAUSED" ]; }

paused_jobs() { print_file "$PAUSED"; }

is_paused() { file_has_line "$PAUSED" "$1"; } # JOB

forget_paused_job() { filter_lines "$PAUSED" sed "/^$1\$/d"; } # JOB

forget_paused_jobs() { remove_file "$PAUSED"; }

# --- the identity of this node ---------------------------------------------------------------------------------------
# Owns its recorded name and environment.

# One line each. An image of --root has neither, and a topology without environments has no second one.
NODE_RECORD=$STATE/node
ENVIRONMENT_RECORD=$STATE/environment

has_node_record() { [ -e "$NODE_RECORD" ]; }

recorded_node() { [ -s "$NODE_RECORD" ] && echo "$(<"$NODE_RECORD")"; }

record_environment() { if live && [ -n "$ENVIRONMENT" ]; then write_private "$ENVIRONMENT_RECORD" "$ENVIRONMENT"; fi; }

# The next version and programs on other hosts read this.
record_node() {
    if live && ! file_has_line "$NODE_RECORD" "$NODE"; then write_file "$NODE_RECORD" "$NODE"; fi
}

# Separate networks can have the same addresses, so an address does not tell staging from production.
right_environment() {
    if [ ! -s "$ENVIRONMENT_RECORD" ] || [ "$(<"$ENVIRONMENT_RECORD")" = "$ENVIRONMENT" ]; then return; fi
    die "this host belongs to the environment $(<"$ENVIRONMENT_RECORD"), and these files are for ${ENVIRONMENT:-a topology without environments}. Nothing was changed. To reassign the host on purpose, remove $ENVIRONMENT_RECORD"
}

# --- the options that wait for --confirm -----------------------------------------------------------------------------
# Owns their file.

OPTIONS=/run/rancher-gen-install.options
# The lines of that file.
STORED_OPTIONS='MODE FORCE ANY_HOST NEW_SECRETS JOB_OPTION SUCCEEDED KEPT START SNAPSHOT RESTORING LEFT ACCEPTED'

store_options() {
    local name values=()
    for name in $STORED_OPTIONS; do values+=("${!name}"); done
    write_file "$OPTIONS" "${values[@]}" # never empty
}

# --confirm goes on with the options of the run that loaded the firewall, unless it has its own.
recall_options() {
    local name value
    if [ ! -e "$OPTIONS" ]; then return; fi
    for name in $STORED_OPTIONS; do
        IFS= read -r value
        if [ -z "${!name}" ] || [ "$name" = ACCEPTED ]; then printf -v "$name" %s "${!name}$value"; fi
    done <"$OPTIONS"
    remove_file "$OPTIONS"
}

# --- the files that ours have replaced -------------------------------------------------------------------------------
# Owns their copies.

# It has each such file at its own path.
ORIGINALS=$STATE/originals

has_original() { [ -f "$ROOT$ORIGINALS$1" ] || [ -L "$ROOT$ORIGINALS$1" ]; }

is_original() { [ -f "$ROOT$ORIGINALS$1" ] && [ "$(digest "$ROOT$ORIGINALS$1")" = "$(digest "$ROOT$1")" ]; }

keep_original() { # TARGET
    if [ ! -f "$ROOT$1" ]; then return; fi
    say "  keep a copy of $1 in $ORIGINALS"
    { change mkdir -p "$ROOT$ORIGINALS${1%/*}" && change chmod 700 "$ROOT$ORIGINALS" && copy_whole "$ROOT$1" "$ROOT$ORIGINALS$1"; } || cannot_write "$ROOT$ORIGINALS"
}

# The copy stays until the list of installed files is written, so that an interrupted run does not remove the restored file.
restore_original() { # TARGET
    say "  put back the original $1"
    { change mkdir -p "$ROOT${1%/*}/" && copy_whole "$ROOT$ORIGINALS$1" "$ROOT$1"; } || cannot_write "$ROOT$1"
    RESTORED+=("$ROOT$ORIGINALS$1")
}

RESTORED=()

forget_originals() {
    if [ -z "${RESTORED[*]-}" ]; then return; fi
    change rm -f "${RESTORED[@]}" # never empty
    change find "$ROOT$ORIGINALS" -type d -empty -delete
}

# --- an installation of packages -------------------------------------------------------------------------------------
# Owns the record of the units that were enabled before it.

# The units that were enabled before the packages came. The file exists while packages are being installed.
ENABLED_BEFORE=$STATE/enabled-before-packages

record_enabled_services() { write_file "$ENABLED_BEFORE" "$(echo none && enabled_services)"; }

is_installing_packages() { [ -e "$ENABLED_BEFORE" ]; }

newly_enabled_services() { enabled_services | grep -vxFf "$ENABLED_BEFORE"; }

forget_enabled_services() { remove_file "$ENABLED_BEFORE"; }

# --- passwords that a deployment is changing -------------------------------------------------------------------------
# Owns the values that a database or a storage can have meanwhile. With them, any later run can finish or undo the change.

# The files containers/CONTAINER/VARIABLE and backups/SERVICE, with a value in Base64 on each line.
PASSWORDS=$STATE/passwords

has_known_passwords() { [ -e "$PASSWORDS/$1" ]; } # FILE

# Prints the recorded values and further ones, in the same format.
known_passwords() { # FILE VALUES
    local value
    {
        print_file "$PASSWORDS/$1"
        for value in "${@:2}"; do printf %s "$value" | base64 -w0 && echo; done
    } | awk 'NF && !seen[$0]++'
}

is_first_password() { [ "$(head -n 1 "$PASSWORDS/$1")" = "$(printf %s "$2" | base64 -w0)" ]; } # FILE VALUE

record_passwords() { write_private "$PASSWORDS/$1" "$(known_passwords "$@")"; } # FILE VALUES

forget_passwords() { remove_for_good "$PASSWORDS/$1"; } # FILE

forget_passwords_of_containers() { if [ -e "$PASSWORDS/containers" ]; then change rm -rf "$PASSWORDS/containers"; fi; }

# --- the present host ports of sites ---------------------------------------------------------------------------------
# Owns the file from which Compose reads them.

# RANCHER_GEN_PORT_FIRST=SECOND for each site that is at its second port. Other lines stay.
SITE_PORTS=/etc/rancher-gen/.env
PORT_VARIABLE=RANCHER_GEN_PORT_

record_site_port() { # FIRST-PORT PRESENT-PORT
    local line lines=''
    read_file "$SITE_PORTS"
    while IFS= read -r line; do
        if [[ -n $line && $line != "$PORT_VARIABLE$1="* ]]; then lines+=$line$'\n'; fi
    done <<<"$FILE_TEXT"
    if [ "$1" != "$2" ]; then lines+=$PORT_VARIABLE$1=$2$'\n'; fi
    put_list "$SITE_PORTS" "${lines%$'\n'}"
}

find_moved_sites() { # sets MOVED_SITES to FIRST=SECOND for each line
    local line
    MOVED_SITES=''
    read_file "$SITE_PORTS"
    while IFS= read -r line; do
        if [[ $line == "$PORT_VARIABLE"* ]]; then MOVED_SITES+=" ${line#"$PORT_VARIABLE"}"; fi
    done <<<"$FILE_TEXT"
}

forget_site_ports() {
    local site
    find_moved_sites
    for site in $MOVED_SITES; do record_site_port "${site%=*}" "${site%=*}"; done
}

# --- the settings that host processes run with -----------------------------------------------------------------------
# Owns their records.

# For each process: its secrets, digests of the settings that it runs with, whether it was healthy once, and the variables with which it joins.
APPLIED=$STATE/processes

is_applied() { # PROCESS RECORD TEXT: a missing record is empty
    local FILE_TEXT
    read_file "$APPLIED/$1/$2" 2>/dev/null
    [ "$FILE_TEXT" = "$3" ]
}

record_applied() { # PROCESS RECORD TEXT
    if [ ! -e "$APPLIED/$1/$2" ] || ! is_applied "$@"; then write_private "$APPLIED/$1/$2" "$3"; fi
}

has_applied() { [ -e "$APPLIED/$1/$2" ]; } # PROCESS RECORD

forget_process() { # PROCESS
    change rm -rf "${ROOT}${APPLIED:?}/$1"
    change rmdir "$ROOT$APPLIED" 2>/dev/null || true
}

# --- reboots ---------------------------------------------------------------------------------------------------------
# Owns the marks of a reboot that is due or under way.

# A reboot removes both files. The first marks a node whose turn is still to come, the second one whose reboot is under way.
REBOOT_DUE=/run/rancher-gen-reboot-due
REBOOTING=/run/rancher-gen-rebooting

is_rebooting() { [ -e "$REBOOTING" ]; }

is_reboot_due() { [ -e "$REBOOT_DUE" ]; }

mark_reboot_due() { change touch "$REBOOT_DUE" || die "$REBOOT_DUE cannot be written"; }

# The delay lets the answer leave the node. A unit of its own outlasts the connection.
# shellcheck disable=SC2016 # the inner shell expands it
reboot_after() { # SECONDS
    local told
    say "  systemctl reboot"
    change_quietly systemd-run --description='Reboot for rancher-gen' /bin/sh -c 'touch "$0"; sleep "$1"; systemctl reboot || unlink "$0"' "$REBOOTING" "$1" ||
        die "the reboot cannot be started: $told"
    # The unit may not have begun yet.
    change touch "$REBOOTING"
}

# --- containers that wait for a restart ------------------------------------------------------------------------------
# Owns the record `restart`, which the playbook and update.py read too.

# The containers that have started before their configuration files changed, a name on each line.
RESTART_LIST=$STATE/restart

write_restarts() { if [[ $# -gt 0 || -s $RESTART_LIST || ! -e $RESTART_LIST ]]; then write_file "$RESTART_LIST" "$@"; fi; } # NAMES

has_restarts() { [ -s "$RESTART_LIST" ]; }

# --- the containers that a deployment has seen running ---------------------------------------------------------------
# Owns their facts in the folder of the lock. While the first process of a container lives, Docker would report the same.

remember_running_containers() {
    local name running_facts=()
    if [ -z "$HOLDER" ] || [ -z "${FACTS[*]-}" ]; then return 0; fi
    for name in "${!FACTS[@]}"; do
        # The verdict of Docker's own health check can change at any time.
        if facts_of "$name" && [[ ${FACT[running]}/${FACT[restarting]} == true/false && -z ${FACT[health]}${FACT[error]} ]]; then
            running_facts+=("/$name|${FACTS[$name]}")
        fi
    done
    change_lock create_file 022 "$HERE.running" ${running_facts[@]+"${running_facts[@]}"}
}

# Replaces a call of `look_at`. It fails unless each of these containers still has the same process.
recall_running_containers() { # CONTAINERS
    local name
    [[ -n $HOLDER && $ACTION == health && $# -gt 0 ]] || return
    read_file "$HERE.running"
    ANSWER=$FILE_TEXT keep_facts "$@"
    for name; do
        { has_looked_at "$name" && facts_of "$name" && runs_in_container "${FACT[pid]}" "${FACT[id]}"; } || return
    done
    # Containers outlive a crash of Docker.
    ! docker_is_down
}

# --- secrets ---------------------------------------------------------------------------------------------------------
# Owns secrets.env, its values from before an unfinished deployment, and the digests of its former values.

# The files of host processes with their secrets, in memory until this script ends.
FILLED_FILES=''

# The node's file with the values of --secrets. Other lines stay, because the earlier version can need them.
MERGED_SECRETS=''
# By the name of a secret that --secrets changes: the node's value.
declare -A REPLACED_VALUES=()

load_secrets() {
    local at name own=0
    local -A is_given=() earlier=()
    if [ -z "${SECRETS[*]-}" ] && [ ! -s "$NEW_SECRETS" ] && [ ! -e "$HERE/installer/certificates.list" ]; then return; fi
    if [ -e "$SECRETS_FILE" ]; then read_secrets "$SECRETS_FILE" && own=${#ENTRY_NAMES[@]}; fi
    for name in "${!SECRET_VALUES[@]}"; do earlier[$name]=${SECRET_VALUES[$name]}; done
    for name in $RESTORED_SECRETS; do
        if [ -e "$EARLIER_SECRETS/$name" ]; then read_secrets "$EARLIER_SECRETS/$name"; fi
    done
    if [ -n "$NEW_SECRETS" ]; then read_secrets "$NEW_SECRETS"; fi
    for name in "${!earlier[@]}"; do
        if [ "${earlier[$name]}" != "${SECRET_VALUES[$name]}" ]; then REPLACED_VALUES[$name]=${earlier[$name]} && report_text changed-secrets "$name"; fi
    done
    [ -z "$SECRET_PROBLEMS" ] || die "these secrets cannot be read, and nothing was changed:"$'\n'"${SECRET_PROBLEMS%$'\n'}"
    for ((at = own; at < ${#ENTRY_NAMES[@]}; at++)); do is_given[-${ENTRY_NAMES[at]}]=new; done
    for ((at = 0; at < ${#ENTRY_NAMES[@]}; at++)); do
        name=${ENTRY_NAMES[at]}
        if [ -n "$name" ] && [ "${is_given[-$name]-}" = new ]; then
            MERGED_SECRETS+=${SECRET_LINES[$name]}$'\n' is_given[-$name]=merged
        elif [ "$at" -lt "$own" ] && { [ -z "$name" ] || [ -z "${is_given[-$name]-}" ]; }; then
            MERGED_SECRETS+=${ENTRY_LINES[at]}$'\n'
        fi
    done
}

# The file also changes if systemd and shells would read one of its lines differently.
secrets_change() {
    [ -n "$MERGED_SECRETS" ] && [ "$(printf %s "$MERGED_SECRETS")" != "$(cat "$SECRETS_FILE" 2>/dev/null)" ]
}

install_secrets() {
    if ! secrets_change; then return; fi
    say "  put $SECRETS_FILE"
    report_text put "$SECRETS_FILE"
    record_earlier_secrets
    # After a rollback, the value that has failed is still the one that the user wants.
    if [ -z "$RESTORED_SECRETS" ]; then record_former_secrets; fi
    write_private "$SECRETS_FILE" "${MERGED_SECRETS%$'\n'}"
}

replace_secrets() { if [ -n "$1" ]; then write_private "$SECRETS_FILE" "$1"; else change rm -f "$SECRETS_FILE"; fi; } # LINES

# A file for each secret that a deployment has begun to change, with its line from before. The end of a deployment removes them.
EARLIER_SECRETS=$STATE/earlier-secrets

record_earlier_secrets() {
    local name FILLED
    # With that option, a person has changed a password in its database, so a rollback could not change it back.
    if [ -z "$HOLDER" ] || accepts database-password; then return; fi
    for name in "${!REPLACED_VALUES[@]}"; do
        if [ -e "$EARLIER_SECRETS/$name" ]; then continue; fi
        FILLED=$name= && encode quoted "${REPLACED_VALUES[$name]}"
        write_private "$EARLIER_SECRETS/$name" "$FILLED"
    done
}

unfinished_secrets() {
    local path
    for path in "$EARLIER_SECRETS"/*; do
        if [[ -e $path && $path != *.new ]]; then echo "${path##*/}"; fi
    done
}

forget_earlier_secrets() { if [ -e "$EARLIER_SECRETS" ]; then change rm -rf "$EARLIER_SECRETS" && change sync "$STATE"; fi; }

# NAME SALT DIGEST for each replaced value, newest first.
FORMER_SECRETS=$STATE/former-secrets
FORMER_VALUES=5

is_former_value() { # NAME
    local name salt sum
    [ -e "$FORMER_SECRETS" ] || return
    while read -r name salt sum; do
        if [ "$name" = "$1" ] && [ "$sum" = "$(digest_of "$salt" "$1" "${SECRET_VALUES[$1]}")" ]; then return 0; fi
    done <"$FORMER_SECRETS"
    return 1
}

record_former_secrets() {
    local name salt lines=''
    for name in "${!REPLACED_VALUES[@]}"; do
        read -r salt </proc/sys/kernel/random/uuid
        lines+="$name $salt $(digest_of "$salt" "$name" "${REPLACED_VALUES[$name]}")"$'\n'
    done
    if [ -z "$lines" ]; then return; fi
    write_private "$FORMER_SECRETS" "$(printf %s "$lines" | cat - "$FORMER_SECRETS" 2>/dev/null | awk -v most="$FORMER_VALUES" '++count[$1] <= most')"
}

# Removes the secret files of stacks that use none any more. They are copies of values in secrets.env.
remove_secret_files() {
    local folder mounts
    if ! live || [ -n "$HELD" ] || [ ! -d "$STATE/secrets" ]; then return; fi
    mounts=$(defined_in mount "$ETC"/compose*.yaml)
    for folder in "$STATE"/secrets/*/folders "$STATE"/secrets/*; do
        [ -e "$folder" ] || continue
        [[ $mounts == *"$folder/"* ]] || grep -qsF "$folder/" "$ETC"/prepare.*.sh || change rm -rf "$folder"
    done
    change rmdir --ignore-fail-on-non-empty "$STATE/secrets"
}

provide_filled_files() { [ -n "$FILLED_FILES" ] || FILLED_FILES=$(mktemp -d /run/rancher-gen-files.XXXXXX) || exit 1; }

# The files with secrets that the unit of compose.yaml has written.
SECRETS_OF_CONTAINERS=$STATE/secrets/person

find_encoded_secrets() { ENCODED_SECRETS=$SECRETS_OF_CONTAINERS/encoded.env; }

has_secret_file() { [ -f "$SECRETS_OF_CONTAINERS/$1" ] && [ "$(digest "$SECRETS_OF_CONTAINERS/$1")" = "$(digest "$2")" ]; } # NAME, a FILE with its contents

# --- stand-ins -------------------------------------------------------------------------------------------------------
# Owns their folders.

# A folder for each container that has a stand-in, from before its start until after its removal. Its `settings` have these keys:
#
#   drain, stop      the seconds for open requests, and for the end of the container
#   port             a host port, the container's port, and perhaps an address
#   second           the second host port of a site
#   remote-checks    the `interval` of its health check, if a proxy on another node forwards to it
#
# A stand-in at the other port of its site also has a file for each of these marks.
#
#   ports            the host port of the regular container, and its own
#   holder           the deployment that has started it
#   stays            it can become the regular container, with the restart policy in this file
#   serves           it can get clients. The file has the id of its process, and every kind of stand-in gets it
#   alone            the port of the regular container was closed
STAND_INS=$STATE/stand-ins

find_stand_ins() { # sets WITH_STAND_INS to the names of these containers
    local folder
    WITH_STAND_INS=''
    for folder in "$STAND_INS"/*; do
        if [ -d "$folder" ]; then WITH_STAND_INS+=" ${folder##*/}"; fi
    done
}

find_stand_in_setting() { # CONTAINER KEY: sets SETTING to its values, and fails if it has none
    local key value
    SETTING=''
    [ -e "$STAND_INS/$1/settings" ] || return 1
    while read -r key value; do
        if [ "$key" = "$2" ]; then SETTING+=${SETTING:+$'\n'}$value; fi
    done <"$STAND_INS/$1/settings"
    [ -n "$SETTING" ]
}

stand_in_setting() { find_stand_in_setting "$@" && echo "$SETTING"; } # CONTAINER KEY

# Only a stand-in that can stay matters after a power loss.
save_stand_in_marks() { change sync "$STAND_INS/$1"/{settings,ports,stays,} "$STAND_INS" "$STATE" || cannot_write "$STAND_INS/$1/stays"; } # CONTAINER

mark_stand_in() { change create_file 077 "$STAND_INS/$1/$2" "${3-}" || cannot_write "$STAND_INS/$1/$2"; } # CONTAINER MARK [TEXT]

unmark_stand_in() { remove_file "$STAND_INS/$1/$2"; } # CONTAINER MARK

stand_in_has() { [ -e "$STAND_INS/$1/$2" ] && read_file "$STAND_INS/$1/$2"; } # CONTAINER MARK: sets FILE_TEXT

find_stand_in_ports() { stand_in_has "$1" ports && read -r OLD_PORT NEW_PORT <<<"$FILE_TEXT" && [ -n "$NEW_PORT" ]; } # CONTAINER

is_own_stand_in() { stand_in_has "$1" holder && [ "$FILE_TEXT" = "$HOLDER" ]; } # CONTAINER

find_stand_in_folder() { STAND_IN_FOLDER=$STAND_INS/$1; } # CONTAINER

has_stand_in() { [ -e "$STAND_INS/$1" ]; } # CONTAINER

forget_stand_in() { # CONTAINER
    change rm -rf "${STAND_INS:?}/$1"
    change rmdir --ignore-fail-on-non-empty "$STAND_INS"
}

copy_stand_in_files() { # CONTAINER
    local folder=$STAND_INS/$1 mode owner path
    mkdir -p "$STAND_INS" && mkdir -m 700 "$folder" && cp "$HERE/installer/stand-ins/$1"/* "$folder" || return
    printf %s "$MERGED_SECRETS" >"$folder/secrets.env" || return
    while IFS=$TAB read -r mode owner path; do
        install -D -m "$mode" "$HERE/$path" "$folder$ETC/$path" && chown "$(numeric_owner "$owner")" "$folder$ETC/$path" || return
    done < <(grep -sF "${TAB}files/$1/" "$HERE/installer/files.list")
}

# --- the way back from a take-over -----------------------------------------------------------------------------------
# Owns its record.

# The way back, with $US between the fields of a line. Each line is written before its change, except for those of the last row.
#   container ID NAME POLICY RUNNING     network NAME OPTIONS     member NETWORK ID OPTIONS     copying TARGET
#   copied TARGET VOLUME CONTAINER (`former` after --uninstall)     project NAME     absent NAME
TAKEN=$STATE/taken-over

is_recorded() { # FIELDS: the first fields of a line
    local IFS=$US
    [ -e "$TAKEN" ] && start="$*$US" awk 'index($0 FS, ENVIRON["start"]) == 1 { found = 1 } END { exit !found }' FS="$US" "$TAKEN"
}

add_record() { # FIELDS
    local IFS=$US
    append_lines "$TAKEN" "$*"
}

edit_records() { filter_lines "$TAKEN" awk -F"$US" -v OFS="$US" "$1"; } # AWK_PROGRAM

copy_state() { # TARGET: `copying`, `copied`, or nothing
    target=$1 awk -F"$US" '$1 ~ /^cop/ && $2 == ENVIRON["target"] { state = $1 } END { print state }' "$TAKEN" 2>/dev/null
}

has_take_over() { [ -e "$TAKEN" ]; }

take_over_records() { print_file "$TAKEN"; }

# Prints each folder or volume that has replaced an anonymous volume.
copied_targets() { awk -F"$US" '$1 == "copied" || $1 == "former" { print $2 }' "$TAKEN"; }

forget_way_back() { remove_file "$TAKEN"; }

# --- images on their way to the disk ---------------------------------------------------------------------------------
# Owns the record of a load or a pull.

# During a transfer: the names of its images on the first line, and then the ids of the images that were here before.
TRANSFER=$STATE/transfer
# A boot removes this file.
TRANSFER_OF_THIS_BOOT=/run/rancher-gen-transfer
# It exists from the discovery of a cut transfer until the next healthy installation.
CUT_TRANSFER=$STATE/cut-transfer

forget_cut_transfer() { remove_for_good "$CUT_TRANSFER"; }

record_transfer() { # NAMES, and the IDS of the present images
    change touch "$TRANSFER_OF_THIS_BOOT"
    write_file "$TRANSFER" "$1" "$2"
}

has_transfer() { [ -e "$TRANSFER" ]; }

is_transfer_of_this_boot() { [ -e "$TRANSFER_OF_THIS_BOOT" ]; }

transferred_names() { head -n1 "$TRANSFER"; }

was_here_before_transfer() { file_has_line "$TRANSFER" "$1"; } # ID

forget_transfer() { remove_for_good "$TRANSFER"; }

record_cut_transfer() { write_file "$CUT_TRANSFER" "cut: $1"; } # NAMES

has_cut_transfer() { [ -e "$CUT_TRANSFER" ]; }

# --- an unfinished installation --------------------------------------------------------------------------------------
# Owns the record `unfinished`.

# It exists from the first changed file until all containers have their new definitions. It is empty while rules wait to be loaded.
UNFINISHED=$STATE/unfinished
FIREWALL_IS_LOADED='firewall loaded'
# Set if an earlier installation has not finished.
INTERRUPTED=''

note_interruption() { if [ -e "$ROOT$UNFINISHED" ]; then INTERRUPTED=yes; fi; }

mark_rules_unloaded() { write_file "$ROOT$UNFINISHED"; }

mark_rules_loaded() { write_file "$ROOT$UNFINISHED" "$FIREWALL_IS_LOADED"; }

has_unloaded_rules() { [ -n "$INTERRUPTED" ] && ! file_has_line "$ROOT$UNFINISHED" "$FIREWALL_IS_LOADED"; }

mark_unfinished() { [ -e "$ROOT$UNFINISHED" ] || mark_rules_loaded; }

mark_finished() { remove_file "$ROOT$UNFINISHED"; }

# --- the known updates -----------------------------------------------------------------------------------------------
# Owns their cache. apt needs seconds for that list, and the watcher asks each minute.

KNOWN_UPDATES=/run/rancher-gen-security-updates
APT_STATE=(/var/lib/dpkg/status /var/lib/apt/lists)

# Fails if apt has changed since they were noted.
print_known_updates() { [[ $KNOWN_UPDATES -nt ${APT_STATE[0]} && $KNOWN_UPDATES -nt ${APT_STATE[1]} ]] && print_file "$KNOWN_UPDATES"; }

note_known_updates() { change_lock replace_file 022 "$KNOWN_UPDATES" "$1"; } # LINES

# --- active members --------------------------------------------------------------------------------------------------
# Owns the question which member of a service is the active one, and which targets HAProxy has.

# Prints the status of an HTTP request. A server with TLS can demand a client certificate, so it gets its own if it has one.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
http_status() { # NAME PORT PATH [HOST]
    local status='' client=() request="GET $3 HTTP/1.0"$'\r\n'"Host: ${4:-$ADDRESSES}"$'\r\n\r\n'
    read -r _ status _ < <(timeout 3 bash -c 'exec 3<>"/dev/tcp/$1/$2" && env printf %s "$3" >&3 && head -n1 <&3' - "$ADDRESSES" "$2" "$request" 2>/dev/null)
    if [[ $status != [2-5][0-9][0-9]* || $status == 400* ]]; then
        if [ -e "$CERTIFICATES/$1/tls.key" ]; then client=(-cert "$CERTIFICATES/$1/tls.crt" -key "$CERTIFICATES/$1/tls.key"); fi
        read -r _ status _ < <(printf %s "$request" | SSL_CERT_FILE=/dev/null timeout 3 openssl s_client -quiet -connect "$ADDRESSES:$2" ${client[@]+"${client[@]}"} 2>/dev/null)
    fi
    echo "${status%$'\r'}"
}

# Reports the containers and processes that are the active member of their service. A row of ACTIVE has the name, and then
# a virtual address, a port, a port with a path and perhaps a host, or `command` and a command for the shell.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
report_active() {
    local row name place path host
    for row in ${ACTIVE[@]+"${ACTIVE[@]}"}; do
        read -r name place path <<<"$row"
        if [[ $place == *.* ]]; then
            [ -n "$(ip -o address show to "$place/32")" ]
        elif [ "$place" = command ]; then
            if is_process "$name"; then timeout 10 sh -c "$path"; else ! docker_is_stopped && run_in_container 10 "$name" sh -c "$path"; fi </dev/null >/dev/null 2>&1
        elif [ -z "$path" ]; then
            timeout 3 bash -c ': 3<>"/dev/tcp/$1/$2"' - "$ADDRESSES" "$place" 2>/dev/null
        else
            read -r path host <<<"$path"
            [ "$(http_status "$name" "$place" "$path" "$host")" = 200 ]
        fi && report_text active "$name"
    done
}

report_targets() {
    local address
    if [ ! -S "$HAPROXY_SOCKET" ]; then return; fi
    for address in $(haproxy_targets | cut -d' ' -f2 | sort -u); do
        report_text targets "$address"
        if is_drained "$address"; then report_text drained "$address"; fi
    done
}

# --- the keys of a user ----------------------------------------------------------------------------------------------
# Owns the question whether sshd accepts one of them. Source: sshd(8), "Authorized_keys file format" and "Files".

key_files_of() { # USER SETTINGS
    local user=$1 settings=$2 uid home path paths=()
    IFS=: read -r _ _ uid _ _ home _ < <(getent passwd "$user")
    read -ra paths < <(sshd_values "$settings" authorizedkeysfile)
    for path in ${paths[@]+"${paths[@]}"}; do
        path=${path//%h/"$home"} path=${path//%u/"$user"} path=${path//%U/"$uid"}
        if [[ $path != /* ]]; then path=$home/$path; fi
        if [ -f "$path" ] && [ -s "$path" ]; then echo "$path"; fi
    done
}

# Debian's sshd lets a group write whose only member is the user.
is_private_group() { # GROUP USER
    [[ -e /etc/debian_version && $1 == "$2" && $(getent group "$1") =~ :($2)?$ ]]
}

# Prints the first path from a file up to the home folder that `StrictModes` rejects.
unsafe_path_to() { # FILE USER
    local path user=$2 home owner group mode
    path=$(readlink -f "$1") home=$(readlink -f "$(getent passwd "$user" | cut -d: -f6)")
    while read -r owner group mode < <(stat -c '%U %G %a' "${path:-/}"); do
        if [[ $owner != root && $owner != "$user" ]] || ((8#$mode & 2)) || { ((8#$mode & 16)) && ! is_private_group "$group" "$user"; }; then
            echo "${path:-/}"
            return 0
        fi
        if [[ -z $path || $path == "$home" ]]; then break; fi
        path=${path%/*}
    done
    return 1
}

is_revoked_key() { # LINE SETTINGS
    local line=$1 list
    list=$(sshd_values "$2" revokedkeys)
    if [ "${list:-none}" = none ]; then return 1; fi
    # Without its list, sshd refuses all keys. The list is binary, or has a key on each line.
    if [ ! -r "$list" ] || [[ $(ssh-keygen -Qf "$list" /dev/stdin <<<"$line" 2>/dev/null) == *REVOKED* ]]; then return 0; fi
    [[ $line =~ AAAA[A-Za-z0-9+/]+ ]] && grep -qF -- "${BASH_REMATCH[0]}" "$list"
}

# Succeeds if a line gives a shell from everywhere, with no end. cloud-init writes a key with a forced command for root.
is_usable_key() { # LINE SETTINGS
    local line=$1 settings=$2 bits type least
    if [[ ${line,,} =~ (command|from|expiry-time)=\"|cert-authority[,[:space:]] ]]; then return 1; fi
    [[ $line =~ (^|[[:space:]])((sk|ssh|ecdsa)-[^[:space:]]+)[[:space:]]+AAAA ]] || return 1
    type=${BASH_REMATCH[2]}
    read -r bits _ < <(ssh-keygen -lf /dev/stdin <<<"$line" 2>/dev/null) || return 1
    if [ "$type" = ssh-rsa ]; then
        least=$(sshd_values "$settings" requiredrsasize) type='ssh-rsa|rsa-sha2-256|rsa-sha2-512'
        [ "$bits" -ge "${least:-1024}" ] || return 1
    fi
    # Before OpenSSH 8.5, the setting has the second name.
    [[ ,$(sshd_values "$settings" 'pubkeyaccepted\(algorithms\|keytypes\)'), =~ ,($type), ]] && ! is_revoked_key "$line" "$settings"
}

# Prints why a key is not certain to let a user in, and fails if it is.
why_no_key_works() { # USER SETTINGS
    local user=$1 settings=$2 reason="$1 has no key in ~$1/.ssh/authorized_keys" file path keys line
    if ! has_line "$settings" 'pubkeyauthentication yes'; then echo "$user may use no key, because of \`PubkeyAuthentication no\`" && return; fi
    while IFS= read -r file; do
        if ! has_line "$settings" 'strictmodes no' && path=$(unsafe_path_to "$file" "$user"); then
            reason="sshd ignores the keys of $user, because another user owns $path or can write there"
        # sshd opens the file as that user.
        elif ! keys=$(chroot --userspec="$user" / cat "$file" 2>/dev/null); then
            reason="$user cannot read $file"
        else
            while IFS= read -r line; do
                if is_usable_key "$line" "$settings"; then return 1; fi
            done <<<"$keys"
            reason="each key in $file is restricted, damaged, revoked, or of a type or size that sshd refuses"
        fi
    done < <(key_files_of "$user" "$settings")
    echo "$reason"
}

# A command or an authority can know keys that no file has.
has_other_source_of_keys() { # SETTINGS
    sshd_values "$1" '\(authorizedkeyscommand\|trustedusercakeys\)' | grep -qvx none
}

# --- restores --------------------------------------------------------------------------------------------------------
# Owns the report of restores, and of the age of the oldest backup.

report_aside() { # SERVICE
    local file path image
    file=$(aside_to_undo "$1")
    [ -e "$file" ] || return 0
    while IFS=$TAB read -r _ path image; do
        if [[ $path == /* && -d $path ]]; then report_row set-aside "$path" "$image"; fi
    done <"$file"
}

report_restores() {
    local service
    if ! has_backup_records; then return; fi
    for service in $(unfinished_restores); do report_text restoring "$service"; done
    for service in $(services_with aside && services_with aside.next); do report_text undoable "$service"; done
    for service in $(services_with chosen); do report_row unfinished-choices "$service" "$(chosen_backup "$service")"; done
}

# Reports the installed `keep`, and the age of the oldest backup if that is recorded.
report_retention() {
    local path service repository fields AGE
    for path in "$ETC"/backups/*/backup.conf; do
        [ -e "$path" ] || continue
        service=${path%/*} service=${service##*/}
        repository=$(backup_setting "$ETC" "$service" REPOSITORY)
        fields="\"service\":\"$service\",\"days\":$(backup_setting "$ETC" "$service" KEEP_DAYS)"
        if backup_age "$service" last "$repository"; then fields+=',"has-backups":true'; fi
        is_known_to_be_current "$service" || fields+=',"can-be-behind":true'
        if has_later_backups "$service"; then fields+=',"is-behind":true'; fi
        backup_age "$service" oldest "$repository"
        report_item retention "{$fields,\"oldest\":${AGE/#-*/null}}"
    done
}

# --- the builds of this node -----------------------------------------------------------------------------------------
# Owns their reading and their report.

# Sets DISTINCT to the images of this folder and of the installed one, the kept ones, and these.
find_relevant_images() { # [IDS]
    find_folder_images
    find_defined image "$ETC"/compose*.yaml
    read_kept_images
    # This folder's images come last, because a missing image at the end needs no second call.
    # shellcheck disable=SC2086
    find_distinct "$@" $DEFINED $KEPT_IMAGES $FOLDER_IMAGES
}

# The images of the containers usually have one of those names, and then `look_at_builds` is not needed.
read_containers_and_builds() { # CONTAINERS
    forget_images
    find_relevant_images
    read_containers_and_images "$1" "$DISTINCT"
}

# Reads the tagged, the running and the kept builds with one call. It fails if Docker cannot be asked.
look_at_builds() {
    local name unknown='' images=''
    forget_images
    if ! has_engine || docker_is_stopped; then return 1; fi
    for name in $PRESENT_CONTAINERS; do has_looked_at "$name" || unknown+=" $name"; done
    # shellcheck disable=SC2086
    if [ "$DOCKER_STATE" != silent ]; then look_at $unknown; fi
    can_ask_docker || return 1
    for name in $PRESENT_CONTAINERS; do
        if facts_of "$name"; then images+=" ${FACT[image_id]}"; fi
    done
    # shellcheck disable=SC2086
    find_relevant_images $images && read_images $DISTINCT
    return 0
}

report_builds() {
    local name build
    if [ -z "$WITH_RESULT" ] || ! live; then return 0; fi
    if [ "$ACTION" != inspect ] || ! knows_running_builds; then look_at_builds || return 0; fi
    for name in $FOLDER_IMAGES; do
        if find_image "$name"; then report_row tags "$name" "${BUILD_OF[$IMAGE_ID]}"; fi
    done
    for name in $PRESENT_CONTAINERS; do
        if find_image_of "$name"; then report_row running-builds "$name" "${BUILD_OF[$IMAGE_ID]}"; fi
    done
    find_distinct ${BUILD_OF[@]+"${BUILD_OF[@]}"}
    for build in $DISTINCT; do report_row builds "$build" "${SOURCE_OF[$build]-}"; done
}

# Succeeds if this run has read the images of all containers and jobs.
knows_running_builds() {
    local name
    [ -n "${BUILD_OF[*]-}" ] || return
    for name in $INSTALLED_JOBS; do find_image "$(image_of_job "$name")" || return; done
    for name in $PRESENT_CONTAINERS; do find_image_of "$name" || return; done
}

# Sets IMAGE_ID to the image of a container that has this name and build.
find_running() { # IMAGE BUILD
    local row
    for row in "${CONTAINERS[@]#* }"; do # never empty
        if [[ ${row#* } != "$1" || -z ${FACTS[${row% *}]-} ]] || ! find_image_of "${row% *}"; then continue; fi
        if [ "${FACT[image]} ${BUILD_OF[$IMAGE_ID]}" = "$1 $2" ]; then return 0; fi
    done
    return 1
}

# Sets IMAGE_ID. A build can have several ids, and Compose compares ids, so that of a container comes first.
# A stand-in has the id behind our own tag.
find_pinned() { # IMAGE BUILD
    local name
    if find_running "$1" "$2"; then return 0; fi
    find_repository "$1"
    for name in "$1" "$REPOSITORY_NAME:rancher-gen-$2"; do
        if find_image "$name" && [ "${BUILD_OF[$IMAGE_ID]}" = "$2" ]; then return 0; fi
    done
    find_build "$2"
}

runs_other_build() { facts_of "$1" && [ "${BUILD_OF[${FACT[image_id]:-none}]-}" != "$2" ]; } # CONTAINER BUILD

# Sets IMAGE_NAME. Fails if the container does not run in this mode.
find_image_name() { # CONTAINER
    local row stack name
    for row in "${CONTAINERS[@]}"; do # never empty
        read -r stack name IMAGE_NAME <<<"$row"
        if [ "$name" = "$1" ] && has_line "$NEEDED_STACKS" "$stack"; then return 0; fi
    done
    return 1
}

# Sets PINNED_TAG to our name for the build that a container is about to get. Its own tag can still name the running build.
find_pinned_tag() { # CONTAINER
    local row name image build
    find_pinned_containers
    for row in ${PINNED[@]+"${PINNED[@]}"}; do
        read -r _ name image build _ <<<"$row"
        if [ "$name" = "$1" ]; then find_repository "$image" && PINNED_TAG=$REPOSITORY_NAME:rancher-gen-$build && return; fi
    done
    return 1
}

# Prints the image that a container is about to get. Fails if the container does not run in this mode, or the image is missing.
next_image_of() { # CONTAINER
    find_image_name "$1" || return
    if find_pinned_tag "$1"; then id_of_image "$PINNED_TAG"; else id_of_image "$IMAGE_NAME"; fi
}

# --- busy servers ---------------------------------------------------------------------------------------------------
# Owns the patience with a health check that times out.

# `health_of` sets it if a check has timed out.
IS_BUSY=''

# A server whose workers are all occupied answers its probe late. Before it is given up or restarted, it gets time to finish its requests.
unless_busy() { # CHECK...: repeats the check while it only times out
    local until=$((SECONDS + PATIENCE))
    while true; do
        IS_BUSY=''
        if "$@"; then return 0; fi
        if [ -z "$IS_BUSY" ] || [ "$SECONDS" -ge "$until" ]; then return 1; fi
    done
}

# --- services that crash again and again ----------------------------------------------------------------------------
# Owns the rule for a service that runs between its crashes, and the report of recent restarts.

# After so many seconds without a crash, any service counts as healthy again.
SETTLED=120
# `rancher-gen status` shows a restart for so many seconds.
RECENT=86400
# A restart is a problem for so many seconds, so that at least one round of the watcher sees it.
JUST_NOW=75

# Prints for how many seconds a service has to run: twice as long as its previous run.
settling_time() { # RESTARTS PREVIOUS_SECONDS|''
    local previous=$2
    # Without a history, only the count tells a habit from an accident.
    if [ -z "$previous" ] && [ "$1" -ge 3 ]; then previous=$SETTLED; fi
    if [ "$1" -lt 2 ] || [ -z "$previous" ] || [ "$previous" -gt "$CRASH_MEMORY" ]; then echo 0 && return; fi
    echo "$((2 * previous < SETTLED ? 2 * previous : SETTLED))"
}

# Succeeds if a service has run long enough since its last crash. COMMAND prints the length of the previous run.
outlasts_crashes() { # RESTARTS START COMMAND...
    local seconds
    if [ "$1" -lt 2 ] || is_older "$2" "$SETTLED"; then return 0; fi
    seconds=$(settling_time "$1" "$("${@:3}")")
    if is_older "$2" "$seconds"; then return 0; fi
    # Up to the comma, the reason changes only with the next crash.
    WHY="it keeps crashing: after $1 restarts, it has to run for $seconds s"
    return 1
}

container_outlasts_crashes() { # CONTAINER, with its FACT
    local unit=''
    if [[ ${FACT[policy]} == no && -n ${UNIT_OF[$1]-} ]] && ! is_older "${FACT[started]}" "$SETTLED"; then unit=$(supervisor_of "$1"); fi
    if [ -n "$unit" ]; then
        outlasts_crashes "$(restarts_of_unit "$unit")" "${FACT[started]}" previous_run_of_unit "$unit"
    else
        outlasts_crashes "${FACT[restarts]}" "${FACT[started]}" previous_run_of_container "${FACT[id]}"
    fi
}

is_settling() { [[ $1 == 'it keeps crashing'* ]]; } # REASON

# Reports how often each service was restarted after a crash, if the last time is recent.
report_crashes() {
    local name unit count started
    for name in $INSTALLED_PROCESSES $INSTALLED_CONTAINERS; do
        if is_process "$name"; then
            unit=$(process_setting "$ETC" "$name" unit)
        elif [ -n "${FACTS[$name]-}" ] && facts_of "$name"; then
            unit=$(supervisor_of "$name") count=${FACT[restarts]} started=${FACT[started]}
        else
            continue
        fi
        if [ -n "$unit" ]; then count=$(restarts_of_unit "$unit"); fi
        if [ "$count" = 0 ]; then continue; fi
        if [ -n "$unit" ]; then started=$(property "$unit" InactiveExitTimestamp); fi
        is_older "$started" "$RECENT" || report_item crashes "[\"$name\",$count]"
        is_older "$started" "$JUST_NOW" || service_problem "$name" 'it was restarted after a crash'
    done
}

# --- the users of data -----------------------------------------------------------------------------------------------
# Owns the question which containers, processes and jobs use a folder.

# Reads lines of NAME SOURCE. Prints each name whose source is the folder, a part of it, or one of the given folders around it.
names_with_data() { # FOLDER [FOLDERS, a line each]
    folder=$1 around=$'\n'${2-}$'\n' awk '{ source = substr($0, index($0, " ") + 1) }
        index(source "/", ENVIRON["folder"] "/") == 1 || index(ENVIRON["folder"], source "/") == 1 && index(ENVIRON["around"], "\n" source "\n") {
            if (NF && !seen[$1]++) print $1
        }'
}

# Prints the running containers and the units of the running processes that use a folder. Docker 1.10 has no filter for volumes.
users_of() { # FOLDER [FOLDERS around it whose users count too]
    local name unit ids
    for name in $INSTALLED_PROCESSES; do
        [ -n "$(process_setting "$ETC" "$name" data | sed 's/^/- /' | names_with_data "$@")" ] || continue
        unit=$(process_setting "$ETC" "$name" unit)
        unit_has_state "$unit" 'inactive|failed' || echo "$unit"
    done
    # On a full disk, the states in this list can be out of date.
    ask_docker ps -aq
    ids=$ANSWER
    if [ -z "$ids" ]; then return 0; fi
    # shellcheck disable=SC2016,SC2086 # Docker expands it
    print_from_docker inspect -f '{{$id := .Id}}{{if .State.Running}}{{range .Mounts}}{{$id}} {{.Source}}{{println}}{{end}}{{end}}' $ids |
        names_with_data "$@"
}

# Prints the installed containers that can write to a folder.
writers_of() { # FOLDER|VOLUME
    local path names
    path=$(path_of "$1") || exit 1
    names=$PRESENT_CONTAINERS
    if [ -z "$names" ]; then return; fi
    # shellcheck disable=SC2016,SC2086 # Docker expands it
    print_from_docker inspect --type=container -f '{{$name := .Name}}{{range .Mounts}}{{if .RW}}{{$name}} {{.Source}}{{println}}{{end}}{{end}}' $names |
        names_with_data "$path" | cut -c2-
}

# Prints the units of the installed host processes and jobs that use a folder.
units_with() { # FOLDER|VOLUME
    local name
    for name in $INSTALLED_PROCESSES; do
        if has_line "$(process_setting "$ETC" "$name" data)" "$1"; then process_setting "$ETC" "$name" unit; fi
    done
    for name in $INSTALLED_JOBS; do
        if is_mounted_by "$1" "$ETC/compose.job@$name.yaml"; then job_unit "$name"; fi
    done
}

# --- stored data -----------------------------------------------------------------------------------------------------
# Owns the lists of the folders that services use or have left, and their report. A line is SERVICE<tab>FOLDER.

# Like `locate_data`. While Docker is down no container starts, and guard.sh checks the data before any does.
path_if_known() { # FOLDER|VOLUME
    local code=0
    locate_data "$1" || code=$?
    if [ "$code" = 2 ]; then is_report || docker_is_down || docker_cannot_tell; fi
    return "$code"
}

# Fails if the installed version has no data of any kind, so that the lists below would be empty.
may_have_data() {
    local name
    if ! has_node_record || has_used_data; then return 0; fi
    for name in $INSTALLED_CONTAINERS; do
        if ! has_looked_at "$name" || has_anonymous_volume "$name"; then return 0; fi
    done
    return 1
}

used_folders() {
    local name folder
    if has_node_record || has_used_data; then
        used_data
        return
    fi
    # A machine from an image of --root has no records, so Docker names the folders that its containers may write.
    can_ask_docker || return 0
    for name in $INSTALLED_CONTAINERS; do
        print_from_docker inspect -f '{{range .Mounts}}{{if and .RW (not .Name)}}{{println .Source}}{{end}}{{end}}' "$name" |
            while IFS= read -r folder; do
                if [ -d "$folder" ]; then echo "$(service_of "$name")$TAB$folder"; fi
            done
    done
}

anonymous_data() { # CONTAINERS
    local name service with_folder
    if [ "$#" = 0 ] || ! can_ask_docker; then return; fi
    with_folder=$'\n'$(used_folders)
    for name; do
        service=$(service_of "$name")
        if [[ $with_folder == *$'\n'"$service$TAB"* ]]; then continue; fi
        if has_anonymous_volume "$name"; then echo "$service$TAB$ANONYMOUS"; fi
    done
}

# Prints the data of the installed services, and the data that earlier services left on this node.
list_data() { # [LINES of `unfinished_moves`, if the caller has them]
    set -- "${1-$(unfinished_moves)}"
    if ! live; then die "--data is for the running host, without --root"; fi
    # shellcheck disable=SC2086
    { used_folders; printf %s "${1:+$1$'\n'}"; anonymous_data $INSTALLED_CONTAINERS; } | prefixed "used$TAB"
    left_data | prefixed "left$TAB"
}

# Prints the data that the installed version uses and this folder does not.
leaving_data() {
    local name
    used_folders | grep -vxF -- "$(cat "$HERE/installer/data" 2>/dev/null)"
    for name in $INSTALLED_CONTAINERS; do
        case " ${CONTAINERS[*]-} " in *" $name "*) ;; *) anonymous_data "$name" ;; esac
    done
}

holds_service() { # SERVICE
    local name
    # A job without a schedule is never among the held services.
    if expects_data && has_line "$(waits_for_data)" "$1$TAB$1"; then return 0; fi
    for name in $HELD; do
        if [ "$(service_of "$name")" = "$1" ]; then return 0; fi
    done
    return 1
}

# Prints the data of the services that this run starts. A held service can still be waiting for its copy.
starting_data() {
    local line
    if [ ! -e "$HERE/installer/data" ]; then return; fi
    while IFS= read -r line; do holds_service "${line%%"$TAB"*}" || echo "$line"; done <"$HERE/installer/data"
}

held_data() {
    local line
    if [ -z "$HELD" ]; then return; fi
    while IFS= read -r line; do
        if holds_service "${line%%"$TAB"*}"; then echo "$line"; fi
    done < <(used_folders)
}

# Prints the record, without the old and incomplete copies that have no files any more.
present_copies() {
    local state folder id
    if ! has_copies; then return; fi
    while IFS=$TAB read -r state folder id; do
        if [ "$state" = complete ] || has_contents "$folder"; then echo "$state$TAB$folder$TAB$id"; fi
    done < <(copies)
}

# Prints SERVICE<tab>FOLDER for the data of a move without a line in `copies`, whose service is still installed and so could start again.
unfinished_moves() {
    local service folder known mounts HELD
    if ! has_node_record || ! has_cluster_record; then return; fi
    mounts=$(
        defined_in writable "$ETC"/compose*.yaml
        sed -n "s/^data$TAB//p" "$ETC"/processes/*/settings 2>/dev/null
    )
    known=$({ claims && copies; } | cut -sf2) HELD=$ON_HOLD
    while IFS=$TAB read -r _ service folder; do
        has_line "$mounts" "$folder" || has_line "$mounts" "$folder/" || continue
        has_line "$known" "$folder" || holds_service "$service" || echo "$service$TAB$folder"
    done < <(cluster_data)
}

report_data() {
    local state service folder id unfinished
    may_have_data || has_left_data || has_copies || has_cluster_data || return 0
    unfinished=$(unfinished_moves)
    while IFS=$TAB read -r state service folder; do report_row data "$state" "$service" "$folder"; done < <(list_data "$unfinished")
    while IFS=$TAB read -r state folder id; do report_row copies "$state" "$folder" "$id"; done < <(
        present_copies
        sed -n "s/^[^$TAB]*$TAB/unfinished$TAB/p" <<<"$unfinished"
    )
}

has_no_data() { # FOLDER|VOLUME
    local path
    path=$(path_if_known "$1") && is_empty "$path"
}

is_lost() { # FOLDER|VOLUME
    local path
    recorded_identity "$1" >/dev/null && path=$(path_if_known "$1") &&
        [[ $(state_of_data "$1" "$path") =~ ^(empty|unmounted)$ ]] && is_claimed "$1"
}

report_lost_data() {
    local folder mount
    if ! has_identities; then return; fi
    while IFS= read -r folder; do
        is_lost "$folder" || continue
        report_text lost-data "$folder"
        if mount=$(missing_mount_of "$(path_if_known "$folder")"); then report_row missing-mounts "$folder" "$mount" "$(command_to_mount "$mount")"; fi
    done < <(identified_folders)
}

report_empty_data() {
    local folder
    if [ ! -e "$HERE/installer/data" ]; then return; fi
    while IFS= read -r folder; do
        if has_no_data "$folder"; then report_text empty-data "$folder"; fi
    done < <(cut -f2 "$HERE/installer/data" | sort -u)
}

# Prints NAME<tab>SERVICE for each container, process or job that waits for the data of a service.
waits_for_data() {
    local service folder path
    if ! live || ! expects_data || [ ! -e "$HERE/installer/needs.list" ]; then return; fi
    while IFS=$TAB read -r service folder; do
        if is_left "$service" || ! is_expected "$folder"; then continue; fi
        if path=$(path_if_known "$folder") && ! is_empty "$path"; then continue; fi
        awk -F"$TAB" -v service="$service" '$2 == service' "$HERE/installer/needs.list"
    done <"$HERE/installer/data" | sort -u
}

# Prints a service whose missing data keeps a job or one of its servers from starting.
data_missing_for() { # JOB
    waits_for_data | awk -F"$TAB" -v names=" $1 $(job_field "$1" 4) " 'index(names, " " $1 " ") { print $2 }' | grep -m1 .
}

# --- the member of a database with `placement` -----------------------------------------------------------------------
# Owns the place of its program, which templates/postgres/member describes.

INSTALLED_MEMBER_PROGRAM=/etc/patroni/member/run

# Sets MEMBER_PROGRAM. A machine can have none installed yet, so this folder comes first.
find_member_program() { # SERVICE
    MEMBER_PROGRAM=$HERE/processes/$1/files$INSTALLED_MEMBER_PROGRAM
    [ -e "$MEMBER_PROGRAM" ] || MEMBER_PROGRAM=$INSTALLED_MEMBER_PROGRAM
}

is_installed_database() { find_process_setting "$ETC" "$1" database && [ -n "$PROCESS_SETTING" ]; } # PROCESS

print_member_report() { timeout -k 1 20 sh "$INSTALLED_MEMBER_PROGRAM" report 2>/dev/null </dev/null; }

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

# --- the installed version ----------------------------------------------------------------------------------------
# Owns the snapshot of the installed units. It works from any folder, and needs no record.

INSTALLED_MODE=''
# The containers of that mode, a name on each line. The present ones include the held ones that no compose file has any more.
INSTALLED_CONTAINERS='' PRESENT_CONTAINERS=''
# By the name of an installed container: its unit.
declare -A UNIT_OF=()

# `main` takes this snapshot. The steps that install or remove files, enable units or change the hold renew it.
read_installed() {
    local name
    read_installed_jobs
    read_installed_processes
    read_hold
    read_installed_mode
    read_installed_containers
    PRESENT_CONTAINERS=$INSTALLED_CONTAINERS
    for name in $ON_HOLD; do
        if is_process "$name" || has_line "$INSTALLED_JOBS" "$name" || [ -n "${UNIT_OF[$name]-}" ]; then continue; fi
        PRESENT_CONTAINERS+=$name$'\n'
    done
}

read_installed_mode() {
    for INSTALLED_MODE in managed static; do
        if [ -e "$ROOT$UNITS/rancher-gen-$INSTALLED_MODE.target" ] && unit_is_enabled "rancher-gen-$INSTALLED_MODE.target"; then return; fi
    done
    INSTALLED_MODE=''
}

read_installed_containers() {
    local unit name
    INSTALLED_CONTAINERS='' UNIT_OF=()
    find_units_of_stacks "$UNITS/rancher-gen-$INSTALLED_MODE.target"
    for unit in $STACK_UNITS; do
        find_compose_file "$unit" || continue
        find_defined container "$COMPOSE_FILE"
        INSTALLED_CONTAINERS+=$DEFINED
        for name in $DEFINED; do UNIT_OF[$name]=$unit; done
    done
}

is_installed() { has_node_record || [ -n "$INSTALLED_MODE" ]; }

exists_here() { # SERVICE
    is_process "$1" || { can_ask_docker && docker_has container "$1"; }
}

# Sets SERVERS to the services that have to run now.
find_servers() { # NAMES in this folder
    local name
    SERVERS=''
    for name; do
        if ! is_held "$name" && [ ! -e "$HERE/systemd/rancher-gen-job@$name.service" ]; then SERVERS+=" $name"; fi
    done
}

# Sets SERVERS to the installed processes and containers that have to run now.
find_installed_servers() {
    local name
    SERVERS=''
    for name in $INSTALLED_PROCESSES $PRESENT_CONTAINERS; do
        if has_line "$INSTALLED_JOBS" "$name" && is_process "$name"; then continue; fi
        if is_on_hold "$name" && ! exists_here "$name"; then continue; fi
        SERVERS+=" $name"
    done
}

is_enabled() {
    [ ! -e "$HERE/systemd/rancher-gen-$MODE.target" ] || unit_is_enabled "rancher-gen-$MODE.target"
}

choose_mode() {
    if [ -z "$MODE" ]; then
        MODE=$INSTALLED_MODE
        case " $MODES " in *" $MODE "*) ;; *) MODE=${MODES%% *} ;; esac
    fi
    case " $MODES " in
    *" $MODE "*) ;;
    *) die "$NODE has no mode $MODE; it has: $MODES" ;;
    esac
    read_stacks
}

# Set once this run has found an address of its node.
IS_RIGHT_HOST=''

right_host() {
    local address remedy='--any-host skips this check'
    right_environment
    if [ -n "$ANY_HOST$IS_RIGHT_HOST" ]; then return; fi
    for address in ${MACHINE_ADDRESS:-$ADDRESSES}; do
        if [ -n "$(ip -o addr show to "$address")" ]; then IS_RIGHT_HOST=yes && return; fi
    done
    # The programs that call this script have no such option.
    if [ -n "$WITH_RESULT" ]; then remedy="check \`address\` and \`ssh\` of the host in the topology file"; fi
    die "this host is not $NODE: it has none of its addresses (${MACHINE_ADDRESS:-$ADDRESSES}); $remedy"
}

# Prints the unit that restarts a container in place of Docker.
supervisor_of() { # CONTAINER, with its FACT
    if [[ ${FACT[policy]} == no && -n ${UNIT_OF[$1]-} ]] && supervises "${UNIT_OF[$1]}"; then echo "${UNIT_OF[$1]}"; fi
}

# --- jobs ------------------------------------------------------------------------------------------------------------
# Owns the questions which jobs are due, and what waits for them.

due_jobs() {
    local name
    for name in $FOLDER_JOBS; do
        if is_due "$name"; then echo "$name"; fi
    done
}

# Prints the lines of `wait_list` whose job has not succeeded, without the version.
open_waits() {
    local name job version node
    if [ "$JOB_OPTION" = skip-jobs ]; then return; fi
    while IFS=$TAB read -r name job version node; do
        has_succeeded "$job" "$version" "$node" || echo "$name $job $node"
    done < <(wait_list)
}

is_of_held() { # TARGET
    local name
    for name in $HELD; do
        if belongs_to "$name" "$1"; then return 0; fi
    done
    return 1
}

awaits() { # SERVICE JOB NODE
    if [ "$3" = "$NODE" ]; then
        echo "$1 waits for the job $2. To run it: $HERE/install.sh"
    else
        echo "$1 waits for the job $2 on $3. Use \`rancher-gen deploy\`, or run this with \`--succeeded $2\` once the job has succeeded there"
    fi
}

# Prints the last lines of a job's log, without the values of secrets.
job_log() { # JOB LINES OPTIONS of journalctl
    local file
    for file in "$SECRETS_FILE" "$(secrets_file_of_job "$1")"; do
        if [ -e "$file" ]; then read_secrets "$file"; fi
    done
    sync_journal
    read_journal "$(job_unit "$1")" "${@:3}" -q 2>&1 | tail -n 200 | without_secrets | tail -n "$2"
}

# Shortens the output of a job for a deployment. Its secrets are masked already, so no cut leaves a part of one.
last_lines_of_job() { # JOB
    awk -v job="$1" -v most=30 -v width=300 '{ lines[NR] = length($0) > width ? substr($0, 1, width) " ..." : $0 }
        END {
            if (NR > most) print "... (`rancher-gen logs FILE " job "` has the earlier lines)"
            for (number = NR > most ? NR - most + 1 : 1; number <= NR; number++) print lines[number]
        }'
}

# --- the node's link to the other nodes ----------------------------------------------------------------------------------
# Owns the report of a WireGuard tunnel that carries its address, and the note about networks with too large an MTU.

# Reports the tunnel's port, the endpoint and the allowed addresses of each peer. `deploy` compares them with the new rules.
# A peer to which this node sends keepalives needs no rule, and Tailscale opens its way from the inside too.
report_tunnel() {
    local device dump port endpoint allowed keepalive
    read -r _ device _ < <(ip -o addr show to "${MACHINE_ADDRESS:-${ADDRESSES%% *}}" 2>/dev/null) || return 0
    # The first line has the private key, which stays in this variable.
    if ! command -v wg >/dev/null || ! dump=$(wg show "$device" dump 2>/dev/null); then
        if file_has_line "/sys/class/net/$device/uevent" DEVTYPE=wireguard; then
            say "  note: its address is on the WireGuard interface $device. Without the package wireguard-tools, nothing checks that the firewall keeps that tunnel open"
        fi
        return 0
    fi
    {
        read -r _ _ port _
        while read -r _ _ endpoint allowed _ _ _ keepalive; do
            if [ "$keepalive" != off ]; then continue; fi
            endpoint=${endpoint%:*}
            report_row tunnel-peers "$device" "$port" "${endpoint//[][]/}" "$allowed"
        done
    } < <(printf '%s\n' "$dump")
}

# Docker cannot change the MTU of a network, and a new network needs new containers. So this is the user's decision.
tell_large_mtu() {
    local mtu row name present remedy
    if [ -z "${NETWORKS[*]-}" ] || ! has_small_mtu || ! mtu=$(small_mtu) || docker_is_stopped || ! engine_answers; then return; fi
    for row in "${NETWORKS[@]}"; do # never empty
        name=${row%% *}
        ask_docker network inspect -f '{{index .Options "com.docker.network.driver.mtu"}}' "$name" || continue
        present=$ANSWER
        [[ $present =~ ^[0-9]+$ ]] || present=1500
        if [ "$present" -le "$mtu" ]; then continue; fi
        case $name in
        rancher-gen-*) remedy="choose another free range, such as \`network: {service-network: 172.16.248.0/22}\`" ;;
        *) remedy="write \`mtu: $mtu\` for its bridge" ;;
        esac
        say "  note: the Docker network $name has the MTU $present, and this node only $mtu, so large transfers of its containers can hang. To replace the network and its containers, $remedy"
    done
}

# --- logins with a password ------------------------------------------------------------------------------------------
# Owns the questions whether they can be turned off, who depends on them, and who keeps them.

SHADOW=/etc/shadow
PAM_SETTINGS=/etc/pam.d
# These modules ask for nothing but the password in /etc/shadow. `report_password_users` names the users of a directory.
PLAIN_PAM_MODULES='pam_(unix|deny|permit|env|cap|faildelay|faillock|tally2?|nologin|sepermit|succeed_if|localuser|usertype|sss|ldap|winbind)\.so'

has_password() { # USER SETTINGS
    local hash
    hash=$(awk -F: -v user="$1" '$1 == user { print $2 }' "$SHADOW")
    if [ -n "$hash" ]; then [[ $hash != [\!*]* ]]; else has_line "$2" 'permitemptypasswords yes'; fi
}

# Accounts of programs have low numbers, or no shell.
is_person() { # USER
    local uid shell
    IFS=: read -r _ _ uid _ _ _ shell < <(getent passwd "$1")
    [[ $uid -ge 1000 && ! $shell =~ /(nologin|false)$ ]]
}

# For example a one-time code, with which a user needs neither a password nor a key.
pam_asks_for_more() {
    grep -hsE '^[[:space:]]*-?auth[[:space:]].*\.so' "$PAM_SETTINGS"/{sshd,common-auth,password-auth} | grep -qvE "$PLAIN_PAM_MODULES"
}

is_allowed_user() { # USER SETTINGS
    local user=$1 settings=$2 pattern patterns
    # The other values allow root at most a key.
    if [[ $user == root && $(sshd_values "$settings" permitrootlogin) =~ ^(no|.*-.*)$ ]]; then return 1; fi
    patterns=$(sshd_values "$settings" allowusers)
    while read -r pattern; do
        # shellcheck disable=SC2053 # it is a pattern
        if [[ -z $pattern || $user == ${pattern%@*} ]]; then return 0; fi
    done <<<"$patterns"
    return 1
}

# Prints why the drop-in can lock a user out, and fails if it cannot. A `Match` block overrides the drop-in.
why_locked_out() { # USER CONNECTION
    local user=$1 before after key_problem=''
    if ! before=$(sshd_settings -C "user=$user,$2") || ! after=$(restricted_sshd_settings -C "user=$user,$2"); then
        echo "the settings of $user are unknown, because this fails: sshd -T -C user=$user,$2"
        return
    fi
    is_allowed_user "$user" "$before" || return 1
    # The deployment proves the key of its own user, which can also come from a certificate or a command.
    if [ "$user" != "${SUDO_USER:-root}" ]; then key_problem=$(why_no_key_works "$user" "$before"); fi
    if [ -n "$key_problem" ] && sshd_admits "$before" && ! sshd_admits "$after"; then
        if has_password "$user" "$before" || { is_person "$user" && pam_asks_for_more; }; then echo "$key_problem" && return; fi
    fi
    if ! sshd_admits "$before" publickey || sshd_admits "$after" publickey; then return 1; fi
    # PAM can ask for the second factor of a user who has no password.
    if [[ -z $key_problem || -n $(key_files_of "$user" "$before") ]] || { is_person "$user" && has_other_source_of_keys "$before"; }; then
        echo "$user needs a second factor, because of \`AuthenticationMethods $(sshd_values "$before" authenticationmethods)\`"
        return
    fi
    return 1
}

report_password_users() { # SETTINGS
    local connections connection user reason unit
    connections=$(sample_connections "$1")
    while IFS=: read -r user _; do
        for connection in $connections; do
            reason=$(why_locked_out "$user" "$connection") || continue
            report_text password-users "$user"
            report_text lockout-reasons "$reason"
            break
        done
    done <"$SHADOW"
    # A directory need not list its users.
    for unit in sssd nslcd winbind; do
        if unit_is_active "$unit.service"; then report_text password-users "the users of $unit"; fi
    done
}

# Prints the users whom a `Match` block lets in with only a password.
users_with_exception() { # SETTINGS; the FUNCTION that prints those of a connection
    local settings_function=$2 connections connection user settings
    if [ -z "$(files_with_passwords match)" ]; then return; fi
    connections=$(sample_connections "$1")
    while IFS=: read -r user _; do
        has_password "$user" "$1" || continue
        for connection in $connections; do
            settings=$("$settings_function" -C "user=$user,$connection") || continue
            if is_allowed_user "$user" "$settings" && sshd_admits "$settings"; then echo "$user" && break; fi
        done
    done <"$SHADOW"
}

can_restrict_logins() {
    local settings
    ! has_confirmed_logins && sshd_includes_drop_in && settings=$(restricted_sshd_settings) && ! sshd_admits "$settings"
}

# Prints a sentence with the file that allows passwords, and one with the remedy.
describe_passwords() { # PLACE, such as " on port 22"
    local files
    files=$(files_with_passwords global)
    printf 'sshd accepts passwords%s, because %s. ' "$1" "${files:+of }${files:-$SSHD_CONFIG does not turn them off}"
    if [ -n "$ALLOWS_ONLY_KEYS" ] && can_restrict_logins; then
        echo "To turn them off: $(operator_command deploy)"
    elif [ -z "$ALLOWS_ONLY_KEYS" ]; then
        echo "Check that your key works, write \`PasswordAuthentication no\` and \`KbdInteractiveAuthentication no\` as the first lines of $SSHD_CONFIG, and reload sshd"
    elif sshd_includes_drop_in; then
        echo "sshd reads that before ${SSHD_DROP_IN##*/}. Remove \`PasswordAuthentication\` and \`KbdInteractiveAuthentication\` there, reload sshd, and deploy"
    else
        echo "To let \`deploy\` turn them off, begin $SSHD_CONFIG with: Include ${SSHD_DROP_IN%/*}/*.conf"
    fi
}

UNKNOWN_PASSWORDS='it is unknown whether sshd accepts passwords. To see why, run there: sshd -T'

report_logins() {
    local settings user
    if [ -z "$ALLOWS_ONLY_KEYS" ] || ! command -v sshd >/dev/null; then return; fi
    if ! settings=$(sshd_settings); then
        say "  note: $UNKNOWN_PASSWORDS"
    elif ! has_unconfirmed_logins && ! sshd_admits "$settings"; then
        return
    elif can_restrict_logins; then
        report restricts-logins true
        report_password_users "$settings"
        for user in $(users_with_exception "$settings" restricted_sshd_settings); do report_text kept-passwords "$user"; done
    else
        say "  note: $(describe_passwords '')"
    fi
}

# --- the machine -----------------------------------------------------------------------------------------------------
# Owns the facts that tell this machine from others, whatever its name and address are.

# Clones can share MACHINE_ID, and some machines lack this file. machine-id(5) asks programs not to publish the id itself.
PRODUCT_ID=/sys/class/dmi/id/product_uuid

report_machine() {
    local ids address
    if find_topology "$ETC"; then report_string topology "$TOPOLOGY"; fi
    ids=$(cat "$MACHINE_ID" "$PRODUCT_ID" 2>/dev/null)
    # Linux before 4.17 prints the UUID in capitals.
    if [ -n "$ids" ]; then find_digest_of rancher-gen "${ids,,}" && report_string machine "${DIGEST:0:16}"; fi
    report_string architecture "$(uname -m)"
    while read -r _ _ _ address _; do
        if [[ $address != 127.* ]]; then report_text addresses "${address%/*}"; fi
    done < <(ip -o -4 address show 2>/dev/null)
    if find_installed_address; then report_string installed-address "$INSTALLED_ADDRESS"; fi
}

REBOOT_REQUIRED=/run/reboot-required

# Debian writes that file for a kernel only if unattended-upgrades is installed.
update_needs_reboot() {
    [ -e "$REBOOT_REQUIRED" ] || [ -n "$(find /boot -maxdepth 1 -name 'vmlinu*' -newerct "@$(sed -n 's/^btime //p' /proc/stat)" 2>/dev/null)" ]
}

needs_reboot() {
    if is_reboot_due || update_needs_reboot || runs_replaced_files; then return 0; fi
    [[ $(needs-restarting -r 2>/dev/null; dnf needs-restarting -C -r 2>/dev/null) == *'Reboot is required'* ]]
}

report_reboot_need() { if [ -n "$REBOOT_NEED" ] && needs_reboot; then report needs-reboot true; fi; }

# --- the members of a host process -----------------------------------------------------------------------------------
# Owns the calls of its product's scripts, and the list of members that this node sees.

# Sets MEMBER_SCRIPT. A machine can have none installed yet, so this folder comes first.
find_member_script() { # PROCESS list|add|promote|remove|switch|take-lead
    local folder
    for folder in "$HERE" "$ETC"; do
        read_file "$folder/processes/$1/members/$2"
        if [ -n "$FILE_TEXT" ]; then MEMBER_SCRIPT=$FILE_TEXT && return; fi
    done
    return 1
}

run_member_script() { # PROCESS SCRIPT SECONDS [MEMBER ADDRESS]
    find_member_script "$1" "$2" || { echo "the product of $1 has no script \`$2\`" >&2 && return 1; }
    find_process_setting "$ETC" "$1" unit
    # The watcher's settings have no address, and an empty one would shift the columns of the list.
    run_beside_process "$PROCESS_SETTING" "$3" "$MEMBER_SCRIPT" "${4:-$NODE}" "${5:-${ADDRESSES:--}}"
}

# Prints ROLE NAME ADDRESS NUMBER for each member, or nothing if another member knows them. It fails without an answer.
list_members() { run_member_script "$1" list 15 2>/dev/null; } # PROCESS

report_member_state() {
    local name folder
    report_member_key
    if [ -d /var/lib/postgresql ] && folder=$(newest_postgresql_folder); then report_string postgresql-folder "$folder"; fi
    for name in $INSTALLED_PROCESSES; do
        if has_applied "$name" healthy; then report_text once-healthy "$name"; fi
    done
}

# --- the mesh --------------------------------------------------------------------------------------------------------
# Owns the reports that tell `deploy` whether the nodes have to exchange their keys.

wants_mesh() { [ -e "$HERE/mesh/mesh.sh" ]; }

report_mesh() {
    local name address endpoint key
    if ! has_mesh || ! find_joined_address; then return; fi
    report_string mesh-address "$JOINED_ADDRESS"
    while read -r name address endpoint key; do report_row mesh-members "$name" "$address" "$endpoint" "$key"; done < <(mesh_members)
}

report_mesh_change() {
    wants_mesh || return 0
    try_mesh bash "$HERE/mesh/mesh.sh" is-current
    case $? in
    1) report joins-mesh true ;;
    2) cannot_tell "$ANSWER" ;;
    esac
}

lacks_wireguard() {
    [ ! -e /sys/module/wireguard ] && ! command -v wireguard-go wireguard >/dev/null && ! modprobe -qn wireguard 2>/dev/null
}

# --- containers with new files ---------------------------------------------------------------------------------------
# Owns the question which containers need a restart.

# Sets OUTDATED to the containers that started before their configuration files changed.
find_outdated() {
    local name started
    OUTDATED=''
    for name in $STARTED_CONTAINERS; do
        if [ ! -d "$ETC/files/$name" ] || is_held "$name"; then continue; fi
        { facts_of "$name" && started=$(date -d "${FACT[started]}" +%s.%N); } || continue
        if [ -n "$(find "$ETC/files/$name" -type f -newermt "@$started")" ]; then OUTDATED+=${OUTDATED:+ }$name; fi
    done
}

# --- digests of secrets ----------------------------------------------------------------------------------------------
# Owns the salted digests with which a deployment compares values: between nodes, and with the former values of this node.

# The salt is new for each deployment, so a digest in a log says nothing about the value.
report_secret_digests() { # NAMES
    local name sum
    if [ ! -e "$HERE/salt" ]; then return; fi
    find_distinct "$@"
    for name in $DISTINCT; do
        if [ -z "${SECRET_VALUES[$name]-}" ]; then continue; fi
        sum=$(digest_of "$(<"$HERE/salt")" "$name" "${SECRET_VALUES[$name]}")
        report_row secret-digests "$name" "${sum:0:8}"
    done
}

report_installed_secrets() {
    if [ ! -e "$HERE/salt" ] || [ ! -e "$SECRETS_FILE" ]; then return; fi
    read_secrets "$SECRETS_FILE"
    # shellcheck disable=SC2046 # names of secrets
    report_secret_digests $(sed -n 's/^\([A-Za-z0-9_]*\)=.*/\1/p' "$ETC/secrets.env.example" 2>/dev/null)
}

# Prints the secrets of which the installed databases and backups have a copy. A service that moves away takes that copy along.
stored_secrets() {
    grep -Eohs '[{][{] secret [A-Za-z0-9_]+|^BACKUP_PASSWORD[A-Za-z0-9_]*' "$ETC"/passwords/*/*.template "$ETC/secrets.env.example" | sed 's/.* //'
}

report_new_secrets() {
    local name
    # shellcheck disable=SC2046 # names of secrets
    report_secret_digests ${SECRETS[@]+"${SECRETS[@]#* }"} $(stored_secrets)
    for name in $(unfinished_secrets); do report_text unfinished-secrets "$name"; done
    for name in "${!REPLACED_VALUES[@]}"; do
        if is_former_value "$name"; then report_text reverted-secrets "$name"; fi
    done
}

# --- the answers of the sites, for install.sh --visit ----------------------------------------------------------------
# Owns the requests that `rancher-gen status` and `deploy` send through this node's proxy.

# Prints the status, `none` if there is no answer, `unchecked`, or `elsewhere` for the address of another proxy. Other checks judge the certificate.
request_site() { # ADDRESS PORT http|https HOST PATH
    local request addresses status=''
    printf -v request 'GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: rancher-gen\r\nAccept: */*\r\nConnection: close\r\n\r\n' "$5" "$4"
    if [ "$1" != 127.0.0.1 ] && addresses=$(hostname -I) && [[ " $addresses " != *" $1 "* ]]; then
        status=elsewhere
    elif [ "$3" = http ]; then
        # shellcheck disable=SC2016 # the inner shell expands them
        read -r _ status _ < <(timeout 10 bash -c 'exec 3<>"/dev/tcp/$1/$2" && env printf %s "$3" >&3 && head -n1 <&3' - "$1" "$2" "$request")
    elif command -v openssl >/dev/null; then
        read -r _ status _ < <(printf %s "$request" | SSL_CERT_FILE=/dev/null timeout 10 openssl s_client -quiet -connect "$1:$2" -servername "$4")
    else
        status=unchecked
    fi
    status=${status%$'\r'}
    echo "${status:-none}"
}

# All requests run at once, so that sites that hang share one time limit.
request_sites() { # REQUESTS
    local address port scheme host path number=0
    while read -r address port scheme host path; do
        echo "$number $(request_site "$address" "$port" "$scheme" "$host" "$path")" &
        number=$((number + 1))
    done <<<"$1"
}

visit_sites() { # REQUESTS
    local status
    if ! live; then die "--visit is for the running host, without --root"; fi
    while read -r _ status; do
        say "$status"
        report_text site-statuses "$status"
    done < <(request_sites "$1" 2>/dev/null 4>&- 5>&- | sort -n)
}

# --- the files of sshd -----------------------------------------------------------------------------------------------
# Owns their reading. `sshd -T` prints the values for one connection, but neither their origin nor the `Match` blocks.

SSHD_CONFIG=/etc/ssh/sshd_config
PASSWORD_SETTING='^(password|kbdinteractive|challengeresponse)authentication '

# Prints the lines in the order in which sshd reads them: FILE, `global` or `match`, and the setting with its keyword in lower case.
# The setting `-` marks the place of the drop-in, also before it exists. Source: sshd_config(5), `Include`.
sshd_lines() { # [FILE SCOPE DEPTH]
    local file=${1-$SSHD_CONFIG} scope=${2-global} depth=${3-0} keyword value pattern patterns included
    if [ "$file" = "$SSHD_DROP_IN" ]; then echo "$file$TAB$scope$TAB-"; fi
    if [ ! -f "$file" ] || [ "$depth" -gt 16 ]; then return 0; fi
    while IFS=$' \t=\r' read -r keyword value || [ -n "$keyword" ]; do
        keyword=${keyword,,} value=${value%%[[:space:]]#*} value=${value//[\"$'\r']/}
        case $keyword in
        '' | \#*) continue ;;
        match) scope=match ;;
        esac
        echo "$file$TAB$scope$TAB$keyword $value"
        if [ "$keyword" != include ]; then continue; fi
        read -ra patterns <<<"$value"
        for pattern in ${patterns[@]+"${patterns[@]}"}; do
            if [[ $pattern != /* ]]; then pattern=${SSHD_CONFIG%/*}/$pattern; fi
            while IFS= read -r included; do sshd_lines "$included" "$scope" "$((depth + 1))"; done < <(included_files "$pattern" | sort -u)
        done
    done <"$file"
}

included_files() { # PATTERN
    compgen -G "$1"
    # shellcheck disable=SC2053 # it is a pattern
    if [[ $SSHD_DROP_IN == $1 ]]; then echo "$SSHD_DROP_IN"; fi
}

sshd_includes_drop_in() { has_line "$(sshd_lines)" "$SSHD_DROP_IN${TAB}global$TAB-"; }

# Like `sshd_settings`, as they will be with the drop-in. sshd takes the first value of each setting, and reads its options first.
restricted_sshd_settings() { # [OPTIONS]
    local earlier
    mapfile -t earlier < <(sshd_lines | awk -F"$TAB" -v setting="$PASSWORD_SETTING" '
        $3 == "-" { is_later = 1 }
        !is_later && $2 == "global" && $3 ~ setting { print "-o" $3 }')
    sshd_settings "$@" ${earlier[@]+"${earlier[@]}"} "${ONLY_KEYS[@]/#/-o}"
}

# Prints the files whose lines turn passwords on. Outside of `Match` blocks, only the first line of a setting counts.
files_with_passwords() { # global|match
    sshd_lines | awk -F"$TAB" -v scope="$1" -v setting="$PASSWORD_SETTING" '
        $2 != scope || scope == "global" && is_set[substr($3, 1, index($3, " "))]++ { next }
        tolower($3) ~ setting "yes" || scope == "match" && $3 ~ /^authenticationmethods( | .* )(any|password|keyboard)/ {
            if (!is_named[$1]++) files = files (files ? " and " : "") $1
        }
        END { print files }'
}

# Prints values for `sshd -C`, without the user: a connection from outside, and one for each pattern that a `Match` line has for it.
sample_connections() { # SETTINGS
    local settings=$1
    sshd_lines | cut -f3 | awk -v port="$(sshd_values "$settings" port | head -n 1)" '
        function example(criterion, pattern) {
            sub(/\/.*/, "", pattern)
            gsub(/[*?]/, "1", pattern)
            if (criterion ~ /address/ && pattern !~ /:/) while (split(pattern, bytes, ".") < 4) pattern = pattern ".1"
            return pattern
        }
        function reset() { value["host"] = "client.invalid"; value["address"] = value["localaddress"] = "192.0.2.1"; value["localport"] = port ? port : 22 }
        function sample() { print "host=" value["host"] ",addr=" value["address"] ",laddr=" value["localaddress"] ",lport=" value["localport"] }
        BEGIN { reset(); sample() }
        $1 == "match" {
            reset()
            gsub(/=/, " ")
            for (field = 2; field < NF; field += 2) {
                criterion = tolower($field)
                if (!(criterion in value)) continue
                # The first pattern comes last, so that it stays for the next criterion.
                for (position = split($(field + 1), patterns, ","); position > 0; position--) {
                    if (patterns[position] ~ /^!/) continue
                    value[criterion] = example(criterion, patterns[position])
                    sample()
                }
            }
        }' | sort -u
}

# --- automatic updates and the time service --------------------------------------------------------------------------
# Owns the questions whether the node has them, and which updates they leave out.

APT_SETTINGS=/etc/apt/apt.conf.d/52rancher-gen

# A masked timer is the administrator's choice.
allows_automatic_updates() { ! unit_is_masked apt-daily-upgrade.timer; }

wants_automatic_updates() { [ -e "$HERE/apt.conf" ] && allows_automatic_updates; }

has_automatic_updates() { [ -e "$APT_SETTINGS" ] && allows_automatic_updates; }

# Prints the packages with an update that the automatic updates leave out. Fails if apt cannot tell.
# Each update from the distribution counts, because a point release also closes holes that its security archive never had.
held_updates() {
    local packages package version
    if ! packages=$(print_known_updates); then
        packages=$(waiting_updates '-security|[ ,]o=(debian|ubuntu)(,|$)') || return 1
        note_known_updates "$packages"
    fi
    while read -r package version; do
        # `reboot --upgrade` keeps Docker within `engine`, so it could not end that alert.
        if [[ $package != docker.io && $package != docker-cli ]] || [[ ${version#*:} == "$(kept_setting ENGINE)"[!0-9]* ]]; then echo "$package"; fi
    done < <(grep -Ef <(sed -n 's/^ *"\(.*\)";$/^\1/p' "$APT_SETTINGS") <<<"$packages") | uniq
}

TIMESYNCD=/lib/systemd/systemd-timesyncd

lacks_time_service() {
    [ ! -e "$TIMESYNCD" ] && ! command -v chronyd ntpd openntpd >/dev/null && has_unsynchronised_clock
}

# timedatectl does not offer a masked service.
has_stopped_time_service() {
    local answer
    has_unsynchronised_clock || return 1
    answer=$(timeout 5 timedatectl show -p CanNTP -p NTP 2>/dev/null)
    has_line "$answer" CanNTP=yes && has_line "$answer" NTP=no
}

# --- the upkeep of the operating system ------------------------------------------------------------------------------
# Owns the answers about sshd, the clock, waiting updates, and processes that run replaced files. `init --from` also runs this file.

CONTROL_GROUPS=/sys/fs/cgroup PROCESS_FILES=/proc

# Prints the settings with their keywords in lower case, as sshd did before OpenSSH 10.4. Fails if they do not tell about passwords.
sshd_settings() { # [OPTIONS]
    sshd -T "$@" 2>/dev/null | awk '{ $1 = tolower($1); is_known[$1] = 1; print }
        END { exit !(is_known["passwordauthentication"] && is_known["kbdinteractiveauthentication"]) }'
}

sshd_values() { sed -n "s/^$2 //p" <<<"$1"; } # SETTINGS KEYWORD

# Succeeds if a user can log in who has a password, and with `publickey` also a key. Source: sshd_config(5), `AuthenticationMethods`.
sshd_admits() { # SETTINGS [publickey]
    local settings=$'\n'$1$'\n' usable=" ${2-} " lists='publickey password keyboard-interactive' list method
    if [[ $settings == *$'\npasswordauthentication yes\n'* ]]; then usable+='password '; fi
    # With PAM, keyboard-interactive asks for the password too. Before OpenSSH 8.7, it is called challenge-response.
    if [[ $settings == *$'\nusepam yes\n'* && $settings =~ $'\n'(kbdinteractive|challengeresponse)'authentication yes' ]]; then
        usable+='keyboard-interactive '
    fi
    if [[ $settings =~ $'\nauthenticationmethods '([^$'\n']*) && ${BASH_REMATCH[1]} != any ]]; then lists=${BASH_REMATCH[1]}; fi
    for list in $lists; do
        for method in ${list//,/ }; do [[ $usable == *" ${method%%:*} "* ]] || continue 2; done
        return 0
    done
    return 1
}

# A password as the second factor is no way in. Returns 2 if sshd cannot tell.
sshd_accepts_passwords() {
    local settings
    settings=$(sshd_settings) || return 2
    sshd_admits "$settings"
}

# Prints a port of sshd that the firewall opens to all addresses.
public_port_of_sshd() { # SETTINGS
    local port
    for port in $(sshd_values "$1" port); do
        if grep -qs -- "^-A RANCHER-GEN-HOST -p tcp --dport $port " "$ETC"/iptables/*.v[46]; then echo "$port" && return; fi
    done
    return 1
}

# A container has the clock of its host.
has_unsynchronised_clock() {
    ! systemd-detect-virt -cq 2>/dev/null && [ "$(timeout 5 timedatectl show -p NTPSynchronized 2>/dev/null)" = NTPSynchronized=no ]
}

# Prints PACKAGE and VERSION, for each version from these archives that an upgrade would install or skip over. It downloads nothing.
waiting_updates() { # PATTERN for the `release` line of an archive in `apt-cache policy`, in lower case
    local simulation packages archives versions
    command -v apt-get >/dev/null 2>&1 || return 0
    simulation=$(timeout 20 apt-get -s -o Debug::NoLocking=1 dist-upgrade 2>/dev/null) || return 1
    mapfile -t packages < <(awk '$1 == "Inst" && $3 ~ /^\[/ { print $2 }' <<<"$simulation")
    if [ "${#packages[@]}" = 0 ]; then return 0; fi
    archives=$(timeout 20 apt-cache policy 2>/dev/null) || return 1
    versions=$(timeout 20 apt-cache policy "${packages[@]}" 2>/dev/null) || return 1 # never empty
    # The table of a package begins with the highest version, and has `***` at the installed one.
    printf '%s\n' "$archives" "$versions" | awk -v pattern="$1" '
        function archive_of(line) { sub(/^ *-?[0-9]+ /, "", line); return line }
        $1 == "release" && tolower($0) ~ pattern { counts[archive_of(previous)] = 1 }
        { previous = $0 }
        /^[^ ]+:$/ { package = substr($1, 1, length($1) - 1); is_waiting = 0 }
        $1 == "Candidate:" { candidate = $2 "" }
        $1 == "***" { is_waiting = 0 }
        /^     [^ ]+ -?[0-9]+( |$)/ && $2 !~ /[^-0-9]/ { version = $1 ""; if (version == candidate) is_waiting = 1 }
        is_waiting && (archive_of($0) in counts) && !seen[package, version]++ { print package, version }'
}

# Prints the names of the packages.
waiting_security_updates() {
    local updates
    updates=$(waiting_updates -security) || return 1
    printf %s "$updates" | awk '!seen[$1]++ { print $1 }'
}

# Prints a program or a library that an update has replaced since the start of a unit.
replaced_file_of() { # UNIT
    local unit=$1 group process maps=()
    group=$(property "$unit" ControlGroup)
    [ -n "$group" ] && [ -r "$CONTROL_GROUPS$group/cgroup.procs" ] || return 1
    while read -r process; do maps+=("$PROCESS_FILES/$process/maps"); done <"$CONTROL_GROUPS$group/cgroup.procs"
    # awk would stop at a process that has ended meanwhile.
    cat /dev/null ${maps[@]+"${maps[@]}"} 2>/dev/null |
        awk '$2 ~ /x/ && $NF == "(deleted)" && $6 ~ /^\/(usr|lib|lib64|opt|s?bin)\// { print $6; found = 1; exit } END { exit !found }'
}

# Prints NAME and such a file, for each host process and each part of Docker that has one.
replaced_files() {
    local name path
    for name in $INSTALLED_PROCESSES; do
        if path=$(replaced_file_of "$(process_setting "$ETC" "$name" unit)"); then echo "$name $path"; fi
    done
    for name in ${INSTALLED_CONTAINERS:+docker containerd}; do
        if path=$(replaced_file_of "$name.service"); then echo "$name $path"; fi
    done
}

runs_replaced_files() { [ -n "$(replaced_files)" ]; }

# --- the versions of host processes ---------------------------------------------------------------------------------
# Owns their report, for the products of which some versions lose data. `rancher-gen deploy` judges them.

# The version is empty if this node cannot tell, as before it has fetched any package lists.
report_versions() {
    local name program package unit path text state
    for name in $PROCESSES; do
        find_process_setting "$HERE" "$name" version-of
        if [ -z "$PROCESS_SETTING" ]; then continue; fi
        IFS=$TAB read -r program package <<<"$PROCESS_SETTING"
        unit=$(process_setting "$HERE" "$name" unit)
        if path=$(started_program "$unit" "$program"); then
            text=$(timeout 60 "$path" --version 2>/dev/null </dev/null) || text=''
            if unit_is_active "$unit"; then state=running; else state=installed; fi
        elif [ "$package" != - ]; then
            text=$(LC_ALL=C apt-cache policy "$package" 2>/dev/null | sed -n 's/^ *Candidate: //p') || text=''
            state=offered
        else
            continue
        fi
        report_row versions "$name" "$(first_version "$text")" "$state"
    done
}

# --- the start -------------------------------------------------------------------------------------------------------
# Owns the order of a run.

main() { # ARGUMENTS
    export LC_ALL=C
    umask 022
    # Bash before 5.1 writes each `<<<` to a file. In memory, that also works on a full disk. Other programs do not inherit it.
    TMPDIR=${TMPDIR:-/run}
    PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    # The run can end inside a command whose output is redirected, so `on_exit` needs copies. No background process may keep them.
    exec 4>&1 5>&2
    trap on_exit EXIT
    read_options "$@"
    read_settings
    if live; then respect_lock; fi
    if live && [ -z "$DRY" ]; then lock_installer; fi
    # The lock is in memory, and a deployment has to release it whatever the records are.
    if [[ $ACTION != *lock ]]; then migrate_records; fi
    note_interruption
    if [[ $ACTION != *lock && $ACTION != follow ]]; then read_installed; fi
    if [ -n "${EARLIER_ACTION[*]-}" ]; then dispatch_action "${EARLIER_ACTION[@]}" || exit; fi # never empty
    dispatch_action "$ACTION" ${OPERANDS[@]+"${OPERANDS[@]}"}
}

dispatch_action() { # ACTION OPERANDS
    local ACTION=$1 function
    read -r _ function _ <<<"${ACTIONS[$ACTION]}"
    "$function" "${@:2}"
}

on_exit() {
    if [ -n "${FILLED_FILES-}" ]; then rm -rf "$FILLED_FILES"; fi
    if [ -n "$PREVIEW_FOLDER" ]; then rm -rf "$PREVIEW_FOLDER"; fi
    if [ -n "${UNFINISHED_ONE_OFF-}" ]; then rm -rf "$UNFINISHED_ONE_OFF"; fi
    if has_doubts && [ -e /dev/fd/5 ]; then exec >&4 2>&5; fi
    if explain_doubt install.sh; then report_string error "$DOUBT"; fi
    if [ -n "$WITH_RESULT" ]; then print_result; fi
    if [ -n "${DOUBT-}" ]; then exit 1; fi
}

# Performs a quick action, and ends the run. With Kubernetes, each action needs the later parts.
end_if_quick() { # ARGUMENTS
    local argument has_quick_option=''
    if [ -e "$HERE/kubernetes.conf" ] || [ -e "$ETC/kubernetes.conf" ]; then return; fi
    for argument; do
        if [[ $argument =~ ^--([a-z-]+)$ && ${ACTIONS[${BASH_REMATCH[1]}]-} == *quick ]]; then has_quick_option=yes; fi
    done
    # The last action counts, and an operand can look like one.
    if [ -n "$has_quick_option" ] && (read_options "$@" && [[ ${ACTIONS[$ACTION]} == *quick ]]) 2>/dev/null; then
        main "$@"
        exit
    fi
}

# Bash reads a script as it runs it, so the most frequent requests end here without reading the rest.
if [ "${BASH_SOURCE[0]}" = "$0" ]; then end_if_quick "$@"; fi

# --- install.sh --kubernetes -----------------------------------------------------------------------------------------
# Owns the actions on a running member.

# Succeeds if only this node has a ready pod of Rancher, while another pod is still to come. The chart has no disruption budget.
has_last_rancher() { # NODE
    local pods
    pods=$(ask_api -n cattle-system get pods -l app=rancher --field-selector 'status.phase!=Failed,status.phase!=Succeeded' \
        -o 'jsonpath={range .items[*]}{.spec.nodeName}|{.status.conditions[?(@.type=="Ready")].status}|{.metadata.deletionTimestamp}{"\n"}{end}') ||
        die "the pods of Rancher cannot be read, so $1 stays as it is"
    awk -F'|' -v node="$1" '$3 != "" { next } $2 != "True" { coming = 1; next } $1 == node { here = 1; next } { other = 1 }
        END { exit !(here && coming && !other) }' <<<"$pods"
}

wait_for_other_rancher() { # NODE
    local begin=$SECONDS
    while has_last_rancher "$1"; do
        [ "$((SECONDS - begin))" -lt "$PATIENCE" ] ||
            die "$1 has the only ready pod of Rancher, so it stays as it is. To see why: kubectl -n cattle-system describe pods -l app=rancher"
        sleep 2
    done
}

# A pod without a controller fails a drain at once. Rancher starts such pods for its own charts, and they end by themselves.
evict_pods() { # NODE: sets `told` of the caller
    local left=300 end=$((SECONDS + 300))
    until change_quietly kube drain "$1" --ignore-daemonsets --delete-emptydir-data "--timeout=${left}s"; do
        left=$((end - SECONDS - 10))
        if [[ $told != *'no controller'* || $left -le 0 ]]; then return 1; fi
        sleep 10
    done
}

kubernetes_drain() { # NODE
    local told
    told=$(list_nodes "$1" 2>&1) || die "the node $1 cannot be read: $told"
    # Only a running kubelet can end pods.
    if [[ $told != *'|True|'* ]]; then return; fi
    waiting_for "a ready pod of Rancher on another node, for $PATIENCE s at most" '' wait_for_other_rancher "$1"
    if [ "$(ask_api get node "$1" -o 'jsonpath={.spec.unschedulable}')" != true ]; then tell_api annotate --overwrite node "$1" "$K8S_DRAINED=true"; fi
    progress evict "$1"
    say "  kubectl drain $1"
    waiting_for "the pods of $1 to move, for five minutes at most" '' evict_pods "$1" && return
    kubernetes_uncordon "$1"
    tail -n 8 <<<"$told" | sed 's/^/    /' >&2
    die "the pods of $1 cannot be moved, so it stays as it is. A PodDisruptionBudget, or a pod without a controller, is the usual cause"
}

kubernetes_uncordon() { # NODE
    local told
    told=$(list_nodes "$1" 2>&1) || die "the node $1 cannot be read: $told"
    if [[ $told != *'|true' ]]; then return; fi
    tell_api patch node "$1" --type merge -p '{"metadata":{"annotations":{"'$K8S_DRAINED'":null}},"spec":{"unschedulable":null}}'
}

# The cluster removes the node's member of etcd and its password, and only then the node.
kubernetes_forget() { tell_api delete node "$1" --ignore-not-found --timeout=180s; } # NODE

# A snapshot can have the password of an earlier machine with this name. The node stores its own at its next start.
kubernetes_forget_password() { tell_api -n kube-system delete secret "$1.node-password.$K8S_PROGRAM" --ignore-not-found; } # NODE

# A server that is deleted would start again and join. It must not stop before that, because etcd can need its vote.
kubernetes_leave() {
    put_setting "/run/systemd/system/$(kubernetes_unit).d/zz-$STAY_DOWN" $'[Service]\nRestart=no'
    set_kubernetes_mark leaving
    run systemctl daemon-reload
}

# Before a restore. The unit is disabled, so that a reboot does not bring the earlier cluster back.
kubernetes_stop() {
    set_kubernetes_mark stopped
    if [ ! -e "$ETC/kubernetes.conf" ]; then return; fi
    run systemctl disable "$(kubernetes_unit)"
    progress stop Kubernetes
    run systemctl stop "$(kubernetes_unit)"
    stop_pods
}

kubernetes_restart() { # [rotate]
    local told
    progress stop Kubernetes
    run systemctl stop "$(kubernetes_unit)"
    if [ -n "${1-}" ] && ! change_quietly "$K8S_BINARY" certificate rotate; then
        attempt systemctl start --no-block "$(kubernetes_unit)"
        die "the certificates cannot be rotated: $told"
    fi
    progress start Kubernetes
    run systemctl start --no-block "$(kubernetes_unit)"
    wait_until_healthy "$KUBERNETES"
}

# An agent gets new certificates at each start.
kubernetes_rotate_certificates() { kubernetes_restart "${K8S_ROLE#agent}"; }

# The command sends its own keys for the bucket to the server, and finds the token itself.
with_bucket_keys() ( # COMMAND...
    export_secrets && unset "${K8S_PROGRAM^^}_TOKEN" && "$@"
)

own_snapshots() { compgen -G "$K8S_SNAPSHOTS/rancher-gen-*" | grep -v '\.part$'; }

# The command succeeds even if the server cannot write or upload the file. Source: k3s-io/k3s, pkg/etcd/snapshot.go.
kubernetes_snapshot() {
    local earlier file listed remedy="To see why: journalctl -u $K8S_PROGRAM\\*"
    [ -n "$K8S_ETCD" ] || die "this cluster keeps its state in a database, so back up that database"
    load_secrets
    earlier=$(own_snapshots)
    with_bucket_keys run "$K8S_BINARY" etcd-snapshot save --name rancher-gen || exit
    file=$(own_snapshots | grep -vxF -e "$earlier" | tail -n1)
    [ -s "$file" ] || die "the server has written no new snapshot to $K8S_SNAPSHOTS. $remedy"
    if grep -qsx 'etcd-s3: true' "$K8S_ETC/config.yaml"; then
        listed=$(with_bucket_keys "$K8S_BINARY" etcd-snapshot list)
        grep -q "s3://.*/${file##*/}" <<<"$listed" || die "the snapshot ${file##*/} is on $NODE, but not in the bucket. $remedy"
    fi
    say "  note: the snapshot is ${file##*/}"
}

# The other servers run on with the earlier token until they restart with the new one.
kubernetes_rotate_token() {
    local old new told copy
    load_secrets
    if ! token_changes; then return; fi
    old=$(present_token) new=${SECRET_VALUES[KUBERNETES_TOKEN]-} copy=$(file_for_former_token)
    [ -n "$new" ] || die "KUBERNETES_TOKEN has no value"
    check_token_form KUBERNETES_TOKEN
    write_private "$copy" "$old"
    say "  $K8S_PROGRAM token rotate"
    told=$(export "${K8S_PROGRAM^^}_TOKEN=$old" && change "$K8S_BINARY" token rotate --new-token "$new" 2>&1) ||
        die "the token cannot be rotated: $(printf %s "$told" | without_secrets)"
    record_new_token "$new"
    say "  note: earlier snapshots need the earlier token, which is in $copy"
}

kubernetes_kubeconfig() {
    local text
    ask_api get --raw=/readyz >/dev/null 2>&1 || die "its API server is not ready"
    text=$(sed -E "s|^( *server:) .*|\\1 $K8S_API|" "$K8S_ETC/$K8S_PROGRAM.yaml") || exit 1
    if [ -n "$WITH_RESULT" ]; then report_string output "$text"; else printf '%s\n' "$text"; fi
}

kubernetes_action() { # NAME [NODE]
    if ! live || [ -n "$DRY" ]; then die "--kubernetes is for the running host, without --root and --dry-run"; fi
    [ -n "$KUBERNETES" ] || die "Kubernetes is not installed here"
    right_environment
    case $K8S_ROLE/$1/${2:+node} in
    */leave/ | */restart/ | */rotate-certificates/) ;;
    server/drain/node | server/uncordon/node | server/forget/node | server/forget-password/node) ;;
    server/stop/ | server/snapshot/ | server/rotate-token/ | server/kubeconfig/ | server/charts/) ;;
    *) usage ;;
    esac
    "kubernetes_${1//-/_}" ${2:+"$2"}
}

kubernetes_option() { if [[ $1 == *=* ]]; then kubernetes_action "${1%%=*}" "${1#*=}"; else kubernetes_action "$1" ''; fi; } # NAME[=NODE]

# --- the charts of cert-manager and Rancher ---------------------------------------------------------------------------
# Owns their installation, and the repair of a release that has failed. Source: k3s-io/klipper-helm, `entry`.

# Prints the archives that the manifests of an air gap name.
chart_archives() { sed -n 's/^ *chartContent: "@\(.*\)"$/\1/p' "$@" 2>/dev/null; } # FILES

# With Helm 4, an upgrade fails after a `kubectl scale` or `edit`, unless it forces conflicts. Earlier clusters refuse that field.
# The charts come before an upgrade of Kubernetes, so the version in the topology does not tell.
can_force_conflicts() { [ -n "$(ask_api get crd helmcharts.helm.cattle.io -o 'jsonpath={.spec.versions..forceConflicts.type}')" ]; }

manifest() { # FILE
    local line
    with_secrets "$1" | while IFS= read -r line; do
        if [[ $line == *' chartContent: "@'* ]]; then line="${line%%:*}: $(base64 -w0 "$K8S_AIR_GAP/$K8S_VERSION/$(chart_archives <<<"$line")")"; fi
        printf '%s\n' "$line"
        if [[ $line == '  failurePolicy: '* ]] && can_force_conflicts </dev/null; then echo '  forceConflicts: true'; fi
    done
}

chart_field() { ask_api -n kube-system get helmchart "$1" -o "jsonpath={$2}" 2>/dev/null; } # CHART FIELD

chart_job() { ask_api -n kube-system get job "helm-install-$1" -o 'jsonpath={.metadata.uid} {.status.conditions[?(@.type=="Complete")].status}' 2>/dev/null; }

# Prints the number and the status of Helm's last revision, or `0 none`.
last_revision() { # CHART NAMESPACE
    local all
    all=$(ask_api -n "$2" get secrets -l "owner=helm,name=$1" -o 'jsonpath={range .items[*]}{.metadata.labels.version} {.metadata.labels.status}{"\n"}{end}') &&
        printf '%s\n' "${all:-0 none}" | sort -n | tail -n1
}

# The job starts again after a failure, and its log then lacks the cause.
why_revision_failed() { # CHART NAMESPACE NUMBER
    ask_api -n "$2" get secret "sh.helm.release.v1.$1.v$3" -o 'jsonpath={.data.release}' | base64 -d | base64 -d | gzip -dc |
        grep -oE '"description": ?"([^"\\]|\\.)*"' | sed -nE '1 { s/^[^:]*: ?"|"$//g; s/\\"/"/g; p }' | without_secrets
}

# With `failurePolicy: abort`, no job touches a failed release, and only recent clusters know `retry`. Without the records of the
# failures, Helm goes on from the last good revision. No workload is deleted, and the controller creates a new job.
forget_failures() { # CHART NAMESPACE
    tell_api -n kube-system delete job "helm-install-$1" --ignore-not-found --wait=false
    tell_api -n "$2" delete secrets -l "owner=helm,name=$1,status=failed"
}

# A job can succeed without having run Helm, so the release has to be newer than STALE_REVISION.
wait_for_release() { # CHART NAMESPACE STALE_JOB STALE_REVISION FIRST_OWN_REVISION
    local job last stale=$4 own=$5 begin=$SECONDS
    announce_wait "the job helm-install-$1, for $PATIENCE s at most"
    while :; do
        job=$(chart_job "$1") last=$(last_revision "$1" "$2" 2>/dev/null)
        if [[ $last == *' failed' && ${last% *} -ge $own ]]; then
            die "the chart $1 has failed: $(why_revision_failed "$1" "$2" "${last% *}"). Correct the cause, and deploy again"
        elif [[ $last == *' failed' ]]; then
            last=$(last_revision "$1,status!=failed" "$2") || die "the release $1 cannot be read"
            stale=${last% *} own=0
            forget_failures "$1" "$2"
        elif [[ $job == *' True' && ${job% *} != "$3" && ($last == '0 none' || ($last == *' deployed' && ${last% *} -gt $stale)) ]]; then
            return
        elif [ "$((SECONDS - begin))" -ge "$PATIENCE" ]; then
            ask_api -n kube-system logs --tail 12 "job/helm-install-$1" 2>&1 | without_secrets | sed 's/^/    /' >&2
            die "the chart $1 is not installed after $PATIENCE s. To see why: kubectl -n kube-system logs job/helm-install-$1"
        fi
        sleep 2
    done
}

apply_chart() { # FILE, whose name is a number and the name of its chart
    local name=${1##*/} namespace generation job last stale
    name=${name#*-} name=${name%.yaml} namespace=$(sed -n 's/^  targetNamespace: //p' "$1" | tr -d '"')
    generation=$(chart_field "$name" .metadata.generation) job=$(chart_job "$name")
    last=$(last_revision "$name" "$namespace") || die "the release $name cannot be read"
    tell_api apply --server-side --force-conflicts --field-manager rancher-gen -f - < <(manifest "$1")
    if ! grep -qx 'kind: HelmChart' "$1"; then return; fi
    # Only a changed chart gets a new job and a new revision.
    stale=${last% *}
    if [ "$generation" = "$(chart_field "$name" .metadata.generation)" ]; then job='' stale=0; fi
    wait_for_release "$name" "$namespace" "${job% *}" "$stale" "$((${last% *} + 1))"
    tell_api -n "$namespace" rollout status deployment "--timeout=${PATIENCE}s"
}

kubernetes_charts() {
    local file files
    wants_kubernetes || die "the charts are in the rendered folder of a server"
    load_secrets
    if charts_are_applied; then return; fi
    # After an interruption, the cluster has neither the earlier charts nor these.
    tell_api -n kube-system delete configmap rancher-gen --ignore-not-found
    mapfile -t files < <(chart_files)
    for file in "${files[@]}"; do apply_chart "$file"; done # never empty
    tell_api -n kube-system create configmap rancher-gen "--from-literal=charts=$(charts_digest)"
}

# --- the system below Kubernetes --------------------------------------------------------------------------------------
# Owns the checks of its network and its security modules, and their preparation.

UNMANAGED=/etc/NetworkManager/conf.d/rancher-gen-kubernetes.conf

# The topology knows neither the MTU nor the routes of a machine, so a new node checks what the pod network assumes.
# Sources: the issues rancher/rke2#4777, rancher/rke2#3875 and rancher/rancher#13984.
suits_the_pod_network() {
    local own mtu
    if ufw_blocks && refuses ufw; then
        die "ufw would drop the packets of pods, and nothing was changed. Run \`ufw disable\` just before you try again: the node is open until the rendered firewall is loaded. If ufw allows the pod network, add --accept ufw"
    fi
    # The rendered settings name the interface of the mesh.
    if wants_mesh; then return; fi
    read -r _ own _ < <(ip -o addr show to "${ADDRESSES%% *}") || return 0
    if [[ $(ip route show default) =~ \ dev\ ([^[:space:]]+) && ${BASH_REMATCH[1]} != "$own" ]]; then
        say "  note: the pod network follows the default route through ${BASH_REMATCH[1]}, but the node's address is on $own. Name $own in \`flannel-iface\` for K3s, or in a HelmChartConfig for RKE2"
    fi
    [[ $(ip -o link show dev "$own") =~ \ mtu\ ([0-9]+) ]] && mtu=${BASH_REMATCH[1]}
    if [ "${mtu:-1500}" -lt 1500 ]; then
        say "  note: $own has the MTU $mtu. Large packets between pods are lost if the network plug-in uses more than $((mtu - 50))"
    fi
}

# Since 0.28, flannel prefers a permanent address to a leased one, and the virtual address is permanent.
# Source: flannel-io/flannel, pkg/ip/iface.go. K3s has no setting for the address.
keeps_its_own_address() {
    local own=${ADDRESSES%% *} problem
    if [[ ! $K8S_CNI =~ canal|flannel || " $PROCESSES " != *' keepalived '* || $(ip -o addr show to "$own") != *' dynamic '* ]]; then return; fi
    problem="$own is leased from DHCP, so flannel can take the virtual address instead, which cuts the pods of $NODE off. Configure $own as a static address"
    if has_joined; then
        say "  note: $problem"
    elif refuses leased-address; then
        die "$problem. Nothing was changed. If a HelmChartConfig gives flannel the address, add --accept leased-address"
    fi
}

# Sources: the documentation of RKE2, "Air-Gap Install", "Known Issues" and "SELinux", and its install.sh.
host_suits_kubernetes() {
    keeps_its_own_address
    if [ -n "$K8S_AIR_GAP" ] && [ -z "$(ip route show default)" ]; then
        die "Kubernetes needs a default route, and nothing was changed. Add one; a dummy route is enough"
    elif try_systemd is-enabled nm-cloud-setup.service && [ "$ANSWER" = enabled ]; then
        die "nm-cloud-setup breaks the routes of pods, and nothing was changed. Run \`systemctl disable nm-cloud-setup.service nm-cloud-setup.timer\`, and reboot"
    fi
    if has_joined; then return; fi
    suits_the_pod_network
    if [ "$K8S_CNI" = calico ] && lacks_policy calico; then
        die "SELinux is enforcing, and Calico needs a policy of its own. Nothing was changed. Install calico-selinux, as docs.rke2.io/security/selinux describes"
    elif unit_has_state fapolicyd active && [[ $(fapolicyd-cli --list) != *'dir='/var/lib/rancher* ]]; then
        die "fapolicyd would block the programs of Kubernetes, and nothing was changed. In /etc/fapolicyd/rules.d/80-kubernetes.rules, write \`allow perm=any all : path=$K8S_BINARY\`, and such a line with \`dir=\` for each of /var/lib/rancher/, /var/lib/kubelet/, /opt/cni/, /run/k3s/ and $(folder_of_releases)/. Then restart fapolicyd"
    fi
}

# The repository serves only this call, so the system's updates do not depend on it.
install_policy() {
    local release package=$K8S_PROGRAM-selinux site=https://rpm.rancher.io
    if ! lacks_policy "$K8S_PROGRAM"; then return; fi
    release=$(rpm -E %rhel 2>/dev/null)
    if [[ -n $K8S_AIR_GAP || ! $release =~ ^(8|9|10)$ ]]; then
        die "SELinux is enforcing, and nothing was changed. Install $package from $site, then run this again"
    fi
    # The policy of K3s for version 9 also serves version 10.
    if [ "$K8S_PROGRAM/$release" = k3s/10 ]; then release=9; fi
    report pull true
    (
        export_proxy
        run dnf -qy "--repofrompath=rancher-gen,$site/$K8S_PROGRAM/stable/common/centos/$release/noarch" \
            --setopt=rancher-gen.gpgcheck=1 "--setopt=rancher-gen.gpgkey=$site/public.key" install "$package"
    ) </dev/null || exit
}

# A reload leaves the connections as they are.
reload_network_manager() {
    local record
    record=$(network_manager_record)
    if [ ! -e "$UNMANAGED" ] || [ "$(cat "$record" 2>/dev/null)" = "$(digest "$UNMANAGED")" ]; then return; fi
    if unit_has_state NetworkManager active; then run systemctl reload NetworkManager; fi
    write_file "$record" "$(digest "$UNMANAGED")"
}

# --- a server or an agent of Kubernetes ------------------------------------------------------------------------------
# Owns the decision to found, join or restore a cluster.

minor_of() { cut -d. -f2 <<<"$1"; } # VERSION

# RKE2 and K3s read such a value as a bootstrap token of Kubernetes, and not as the password of the cluster.
check_token_form() { # SECRET
    if [[ ${SECRET_VALUES[$1]-} =~ ^(K10[0-9a-f]*::)?[a-z0-9]{6}\.[a-z0-9]{16}$ ]]; then
        die "$1 has the form of a bootstrap token (6 characters, a dot and 16 characters), so $K8S_PROGRAM would not start. Nothing was changed. Use another value, such as the output of \`openssl rand -hex 32\`"
    fi
}

# A server accepts another agent token once, and does not start again after that. Source: rancher/rke2, issue 5785.
agent_token_changes() (
    local wanted=${SECRET_VALUES[KUBERNETES_AGENT_TOKEN]-}
    [ "$K8S_ROLE" = server ] && [ -n "$wanted" ] && [ -e "$SECRETS_FILE" ] && read_secrets "$SECRETS_FILE" &&
        [ "${SECRET_VALUES[KUBERNETES_AGENT_TOKEN]-}" != "$wanted" ]
)

# Refuses the changes that a member would not survive.
member_can_change() {
    local old line
    if [ -e "$ETC/kubernetes.conf" ] && [ -s "$(installed_setting K8S_IDENTITY)" ]; then
        while IFS= read -r old; do
            for line in "${K8S_FIXED[@]}"; do # never empty
                if [ "${line%%: *}" != "${old%%: *}" ] || [ "$line" = "$old" ]; then continue; fi
                die "the ${old%%: *} of a running node cannot change from ${old#*: } to ${line#*: }, and nothing was changed. That needs a new machine"
            done
        done < <(installed_setting K8S_FIXED)
    fi
    if ! has_joined || [ -n "$RESTORING" ]; then return; fi
    old=$(version_of "$K8S_BINARY")
    if [ "$(printf '%s\n' "$old" "$K8S_VERSION" | sort -V | tail -n1)" != "$K8S_VERSION" ]; then
        die "it runs $old, and Kubernetes cannot go back to $K8S_VERSION. Nothing was changed. To undo an upgrade, restore the snapshot from before it: rancher-gen kubernetes restore"
    elif [ -n "$old" ] && [ "$(minor_of "$K8S_VERSION")" -gt "$(($(minor_of "$old") + 1))" ]; then
        die "it runs $old, and $K8S_VERSION skips a minor version. Nothing was changed. Upgrade to v1.$(($(minor_of "$old") + 1)) first"
    elif agent_token_changes; then
        die "KUBERNETES_AGENT_TOKEN cannot change in a running cluster, because the servers would fail at a later restart. Nothing was changed. Pass the earlier value"
    elif token_changes && has_new_token; then
        die "the cluster has a new token already, and KUBERNETES_TOKEN is another one. Nothing was changed. Pass the new value again with --secrets"
    fi
    # A deployment orders these steps itself.
    if [ -n "$HOLDER" ] || [ "$ACTION" = inspect ]; then return; fi
    if token_changes && refuses other-token; then
        die "KUBERNETES_TOKEN differs from the cluster's token, so this server would not start. Nothing was changed. \`rancher-gen deploy\` rotates the token"
    elif has_kubernetes_mark stopped && refuses stopped-server; then
        die "this server was stopped for a restore, and its data can be older than the cluster's. If another server is restored, add --rejoin; otherwise add --accept stopped-server"
    fi
}

# An empty server that starts without an address to join becomes a second cluster.
may_found() {
    local peer
    [ -n "$K8S_ETCD" ] || die "--found, --rejoin and --restore are for servers with embedded etcd"
    if [ "$START" != found ] || has_joined; then return; fi
    for peer in $K8S_PEERS; do
        # shellcheck disable=SC2016 # the inner shell expands it
        timeout 3 bash -c ': <"/dev/tcp/$0/2379"' "$peer" 2>/dev/null 8>&- || continue
        die "the server $peer runs etcd, so a cluster exists, and $NODE does not start a second one. Nothing was changed. \`rancher-gen deploy\` lets it join"
    done
}

kubernetes_can_start() {
    if ! wants_kubernetes; then return; fi
    if [ "$K8S_ROLE" = server ]; then check_token_form KUBERNETES_TOKEN; fi
    # The servers of a running cluster have to keep their agent token.
    if ! has_joined && [[ $K8S_ROLE == agent || $START == found ]]; then check_token_form KUBERNETES_AGENT_TOKEN; fi
    member_can_change
    if [ -n "$START" ]; then may_found; fi
    host_suits_kubernetes
    install_policy
    if [ "$K8S_CIS/$K8S_ROLE" = yes/server ] && ! id etcd >/dev/null 2>&1; then
        run useradd --system --user-group --no-create-home --shell /usr/sbin/nologin etcd
    fi
}

# Prints the URL at which this node joins. Among K8S_ENTRANCES, it prefers a server whose API answers.
# The present one comes first, because an agent remembers all servers only for as long as its URL stays.
join_url() {
    local server servers='' port=${K8S_JOIN##*:}
    if [ -z "$K8S_ENTRANCES" ]; then echo "$K8S_JOIN" && return; fi
    for server in $K8S_ENTRANCES; do
        if file_has_line "$K8S_JOIN_FILE" "server: https://$server:$port"; then servers="$server $servers"; else servers+="$server "; fi
    done
    for server in $servers; do
        if accepts_connections "$server" 6443; then echo "https://$server:$port" && return; fi
    done
    echo "https://${servers%% *}:$port"
}

# Every server has an address to join, except while it founds or restores the cluster.
set_join() { # [alone]
    if [ -z "$K8S_JOIN" ]; then return; fi
    if [ -z "${1-}" ]; then
        put_setting "$K8S_JOIN_FILE" "server: $(join_url)"
    elif [ "$K8S_PROGRAM" = k3s ]; then
        put_setting "$K8S_JOIN_FILE" 'cluster-init: true'
    else
        change rm -f "$K8S_JOIN_FILE" || die "$K8S_JOIN_FILE cannot be removed"
    fi
}

# The pods outlive the unit. With RKE2, etcd and the API server are among them.
stop_pods() {
    progress stop-pods
    say "  stop the pods"
    # shellcheck disable=SC2046
    if change kill $(pod_processes) 2>/dev/null; then change sleep 3; fi
    # shellcheck disable=SC2046
    change kill -KILL $(pod_processes shims) 2>/dev/null || true
}

# The snapshots stay where they are.
set_members_data_aside() {
    local part aside
    aside=$K8S_DATA/server/before-$(date -u +%Y%m%d-%H%M%S)
    if [ -z "$K8S_ETCD" ] || ! has_joined; then return; fi
    say "  note: the earlier data of this server is in $aside"
    change mkdir -m 700 "$aside" || cannot_write "$aside"
    for part in tls cred db/etcd; do
        if [ -e "$K8S_DATA/server/$part" ]; then run mv "$K8S_DATA/server/$part" "$aside/"; fi
    done
}

# Gives a command the tokens and the keys of the bucket, which the unit has too.
export_secrets() {
    local variable secret
    while read -r variable secret; do export "$variable=${SECRET_VALUES[$secret]-}"; done < <(process_setting "$ETC" "$KUBERNETES" secret)
}

# Gives a command the proxy that the user has set for the unit.
export_proxy() {
    local name value
    while IFS='=' read -r name value; do export "$name=${value//[\"\']/}"; done < <(
        grep -hsiE '^(https?|no)_proxy=' /etc/default/"$K8S_PROGRAM"{,-server,-agent}
    )
}

reset_cluster() ( # LOG OPTIONS
    export_secrets
    export_proxy
    exec timeout 1800 "$K8S_BINARY" server --cluster-reset "${@:2}" >"$1" 2>&1 </dev/null
)

# gzip reads a ZIP archive with one file, and a node may have no unzip.
unzip_snapshot() ( # ARCHIVE FILE
    umask 077 && gzip -dc <"$1" >"$2"
)

restore_snapshot() {
    local words=("--cluster-reset-restore-path=$SNAPSHOT") log code=0 before
    log=$(restore_log)
    local file=$K8S_SNAPSHOTS/$SNAPSHOT unzipped=$K8S_DATA/server/db/unzipped-snapshot
    before=$(etcd_inode)
    # Some releases cannot restore a compressed snapshot. Source: k3s-io/k3s, issue 14526.
    if [[ -f $file && $file == *.zip ]] && change unzip_snapshot "$file" "$unzipped"; then file=$unzipped; fi
    if [ -f "$file" ]; then words=("--cluster-reset-restore-path=$file" --etcd-s3=false); fi
    say "  $K8S_PROGRAM server --cluster-reset ${words[*]}"
    # A reset refuses an address to join, and the flag of an earlier reset.
    set_join alone
    change rm -f "$K8S_DATA/server/db/reset-flag"
    waiting_for "the restore, whose output is in $log" '' change reset_cluster "$log" "${words[@]}" || code=$? # never empty
    stop_pods
    change rm -f "$unzipped"
    if [ "$code" = 0 ]; then return; fi
    # Those releases fail only after their download from the bucket.
    if [[ ${#words[@]} == 1 && -f $file && $file == *.zip && $(etcd_inode) == "$before" ]]; then restore_snapshot && return; fi
    set_join
    # A reset that fails late has replaced the data. This server must then not start beside the others, as a cluster of its own.
    if [ "$(etcd_inode)" = "$before" ]; then set_kubernetes_mark stopped; fi
    tail -n 12 "$log" | without_secrets | sed 's/^/    /' >&2
    die "the snapshot $SNAPSHOT cannot be restored, and the servers are stopped. Check its name, and that KUBERNETES_TOKEN is the token of its time. The whole output is in $log"
}

# Prepares the start of the unit. Its files are installed by now.
set_up_kubernetes() {
    if [ -n "$START" ] || has_kubernetes_mark stopped || has_kubernetes_mark leaving || is_founding; then mark_changed; fi
    if [ -n "$DRY" ]; then return; fi
    create_kubernetes_records
    activate_release
    reload_network_manager
    if has_kubernetes_mark leaving; then stay_in_cluster; fi
    if selinuxenabled 2>/dev/null && rpm -q "$K8S_PROGRAM-selinux" >/dev/null 2>&1; then
        put_setting "$K8S_ETC/config.yaml.d/40-selinux.yaml" 'selinux: true'
    fi
    case $START in rejoin | restore) run systemctl stop "$(kubernetes_unit)" && stop_pods ;; esac
    if [ "$START" = rejoin ]; then set_members_data_aside; fi
    forget_kubernetes_mark stopped
    if [ "$START" = restore ]; then
        restore_snapshot
    elif has_joined; then
        set_join
    elif [ "$START" = found ]; then
        is_founding || run systemctl stop "$(kubernetes_unit)"
        set_join alone
    else
        if is_founding; then run systemctl stop "$(kubernetes_unit)"; fi
        set_join
        if [ -n "$K8S_ETCD" ] && [ -z "$HOLDER$NO_WAIT" ]; then say "  note: $NODE joins the cluster at $K8S_JOIN. Only --found starts a new one"; fi
    fi
}

finish_kubernetes() {
    if ! wants_kubernetes || ! has_joined; then return; fi
    set_join
    forget_new_token
}

STAY_DOWN=rancher-gen-leaving.conf

stay_in_cluster() {
    change rm -f /run/systemd/system/*.service.d/"zz-$STAY_DOWN"
    forget_kubernetes_mark leaving
    run systemctl daemon-reload
}

# The firewall goes next, so nothing may listen any more.
retire_kubernetes() {
    stop_pods
    if [ -n "$DRY" ]; then return; fi
    if has_kubernetes_mark leaving; then set_members_data_aside && stay_in_cluster; fi
    change rm -f "$K8S_JOIN_FILE" "$K8S_ETC/config.yaml.d/40-selinux.yaml" "$K8S_BINARY"
    forget_releases
    say "  note: the data of Kubernetes stays in $K8S_DATA. Its interfaces and packet rules stay until the next boot"
}

tell_api() { # ARGUMENTS of kubectl: it has to succeed
    local told
    say "  kubectl $*"
    waiting_for "\`kubectl $*\`" '' change_quietly kube "$@" || die "this failed: kubectl $*: $(tail -n 8 <<<"$told" | without_secrets)"
}

# --- the release of RKE2 or K3s ---------------------------------------------------------------------------------------
# Owns the download, the check and the activation of the program and its images.

processor() {
    case $(uname -m) in aarch64) echo arm64 ;; x86_64) echo amd64 ;; *) uname -m ;; esac
}

program_file() {
    case $K8S_PROGRAM/$(processor) in
    rke2/*) echo "rke2.linux-$(processor).tar.gz" ;;
    k3s/amd64) echo k3s ;;
    *) echo "k3s-$(processor)" ;;
    esac
}

image_archives() {
    if [ -n "$K8S_AIR_GAP" ]; then compgen -G "$K8S_AIR_GAP/$K8S_VERSION/$K8S_PROGRAM*-images*-$(processor).tar*"; fi
}

lacks_release() { wants_kubernetes && ! has_checked_release && [ "$(version_of "$K8S_BINARY")" != "$K8S_VERSION" ]; }

release_url() { # FILE
    local project=rancher/rke2
    if [ "$K8S_PROGRAM" = k3s ]; then project=k3s-io/k3s; fi
    echo "https://github.com/$project/releases/download/${K8S_VERSION/+/%2B}/$1"
}

release_file() { # FILE: sets RELEASE_FILE to its path on this node
    RELEASE_FILE=$K8S_AIR_GAP/$K8S_VERSION/$1
    if [ -n "$K8S_AIR_GAP" ]; then
        [ -f "$RELEASE_FILE" ] || die "$RELEASE_FILE is missing, and no service was changed. Copy it there from $(release_url "$1")"
        return
    fi
    RELEASE_FILE=$(release_folder)/$1
    if [ -e "$RELEASE_FILE" ]; then return; fi
    (
        export_proxy
        run curl -fsSL --proto-redir =https --retry 3 --connect-timeout 20 --speed-limit 1000 --speed-time 60 -o "$RELEASE_FILE" "$(release_url "$1")"
    ) || exit
}

check_release_file() { # PATH
    local name=${1##*/} row sum='' origin="\`checksums\` of the topology"
    for row in ${K8S_CHECKSUMS[@]+"${K8S_CHECKSUMS[@]}"}; do
        if [ "${row#* }" = "$name" ]; then sum=${row%% *}; fi
    done
    if [ -z "${K8S_CHECKSUMS[*]-}" ]; then
        origin=sha256sum-$(processor).txt
        release_file "$origin"
        sum=$(tr -d '\r' <"$RELEASE_FILE" | awk -v name="$name" '$2 == name || $2 == "*" name { print $1 }')
    fi
    [ -n "$sum" ] || die "$name is not in $origin, so it cannot be checked. No service was changed"
    if [ -n "$DRY" ] || [ "$(digest "$1")" = "${sum,,}" ]; then return; fi
    die "$name does not have the SHA-256 in $origin, and no service was changed. Check that both belong to $K8S_VERSION"
}

fetch_release() {
    local file program folder
    if ! wants_kubernetes; then return; fi
    for file in $(chart_archives "$HERE"/charts/*.yaml); do
        [ -f "$K8S_AIR_GAP/$K8S_VERSION/$file" ] || die "$K8S_AIR_GAP/$K8S_VERSION/$file is missing, and no service was changed. \`helm pull\` downloads a chart"
    done
    if ! lacks_release; then return; fi
    report pull true
    progress download-kubernetes "$K8S_VERSION"
    say "$NODE: fetch and check $K8S_PROGRAM $K8S_VERSION"
    if [ -n "$DRY" ] && [ -z "$K8S_AIR_GAP" ]; then return; fi
    folder=$(release_folder)
    { forget_releases && change mkdir -p "$folder"; } || cannot_write "$folder"
    release_file "$(program_file)"
    program=$RELEASE_FILE
    if [ -n "$K8S_AIR_GAP" ] && [ -z "$K8S_REGISTRY$(image_archives)" ]; then
        die "$K8S_AIR_GAP/$K8S_VERSION has no archive of images, and no service was changed. The rendered docs/kubernetes.md lists the files"
    fi
    while IFS= read -r file; do check_release_file "$file"; done < <(echo "$program" && image_archives)
    if [ -n "$DRY" ]; then return; fi
    if [ "$K8S_PROGRAM" = rke2 ]; then
        run tar -xzf "$program" --no-same-owner -C "$folder"
        program=$folder/bin/rke2
    fi
    change install -m 755 "$program" "$folder/new" || cannot_write "$folder/new"
    [ "$(version_of "$folder/new")" = "$K8S_VERSION" ] || die "$(program_file) is not $K8S_VERSION, or does not run here. No service was changed"
    keep_checked_program "$folder/new"
}

# The program comes last, so an interrupted run copies the images again.
activate_release() {
    local file images=$K8S_DATA/agent/images
    if ! has_checked_release; then return; fi
    while IFS= read -r file; do
        say "  put $images/${file##*/}"
        change install -D -m 644 "$file" "$images/${file##*/}" || cannot_write "$images/${file##*/}"
    done < <(image_archives)
    say "  put $K8S_BINARY"
    copy_whole "$(checked_program)" "$K8S_BINARY" || cannot_write "$K8S_BINARY"
    if selinuxenabled 2>/dev/null; then attempt restorecon "$K8S_BINARY"; fi
    forget_releases
    mark_changed
}

# --- the state of Kubernetes, for programs ---------------------------------------------------------------------------
# Owns its report, and the check of its certificate.

report_kubernetes() {
    local facts file names=() snapshots=() name address ready version drained
    if [ -z "$KUBERNETES" ] || [ -z "$WITH_RESULT" ]; then return; fi
    facts="\"version\":$(json "$(version_of "$K8S_BINARY")")"
    if has_joined; then facts+=',"has-joined":true'; fi
    if is_founding; then facts+=',"is-founding":true'; fi
    if has_kubernetes_mark stopped; then facts+=',"is-stopped":true'; fi
    if has_joined && [ -s "$K8S_IDENTITY" ]; then facts+=",\"cluster\":\"$(digest "$K8S_IDENTITY" | cut -c-12)\""; fi
    if [ "$ACTION/$K8S_ROLE" = inspect/server ]; then
        if token_changes; then facts+=',"token-changes":true'; fi
        for file in "$K8S_SNAPSHOTS"/*; do
            if [ -f "$file" ]; then snapshots+=("${file##*/}"); fi
        done
        facts+=",\"snapshots\":$(json_list ${snapshots[@]+"${snapshots[@]}"})"
        if has_joined && file=$(list_nodes 2>/dev/null); then
            while IFS='|' read -r name address ready version drained; do
                if [ -z "$name" ]; then continue; fi
                [ "$ready" = True ] && ready=true || ready=false
                names+=("{\"name\":\"$name\",\"address\":\"${address%% *}\",\"is-ready\":$ready,\"version\":$(json "$version"),\"is-drained\":${drained:-false}}")
            done <<<"$file"
            facts+=",\"nodes\":[$(IFS=, && echo "${names[*]-}")]"
            if charts_are_applied; then facts+=',"has-charts":true'; fi
        fi
    fi
    report kubernetes "{$facts}"
}

# Reports the version and the certificate under the keys that containers use.
report_kubernetes_details() {
    local started expiry file=$K8S_DATA/agent/client-kubelet.crt
    if [ ! -e "$ETC/kubernetes.conf" ]; then return; fi
    started=$(date -ud "$(property "$(kubernetes_unit)" InactiveExitTimestamp)" '+%F %T')
    report_row containers "$KUBERNETES" "$K8S_PROGRAM:$(version_of "$K8S_BINARY")" "$started"
    if [ "$K8S_ROLE" = server ]; then file=$K8S_DATA/server/tls/serving-kube-apiserver.crt; fi
    expiry=$(x509 -noout -enddate -in "$file" 2>/dev/null) || return 0
    report_row certificates "$KUBERNETES" "$(date -ud "${expiry#*=}" +%F)"
    check_expiry "$KUBERNETES" "${expiry#*=}"
}

# --- a server or an agent of Kubernetes ------------------------------------------------------------------------------
# Owns its health and its report.

# The token that encrypts the cluster's keys, as far as this server knows it.
present_token() {
    { new_token && print_file "$K8S_DATA/server/token"; } | sed -n '1 { s/^K10[0-9a-f]*::server://; p }'
}

token_changes() {
    local present wanted=${SECRET_VALUES[KUBERNETES_TOKEN]-}
    [ "$K8S_ROLE" = server ] && has_joined && present=$(present_token) && [ -n "$present" ] && [ "$present" != "${wanted#K10*::server:}" ]
}

is_founding() { [ -n "$K8S_ETCD" ] && has_applied "$KUBERNETES" definition && ! grep -qs '^server:' "$K8S_JOIN_FILE"; }

# Completes the health check of the unit. The programs of the earlier version can still answer after an upgrade.
kubernetes_is_well() {
    local told wanted version ready
    wanted=$(installed_setting K8S_VERSION)
    if [ "$K8S_ROLE" = server ]; then
        told=$(ask_api get --raw=/readyz 2>&1) || { WHY="its API server is not ready: $(tail -n1 <<<"$told" | cut -c-200)" && return 1; }
        [[ $(ask_api get --raw=/version 2>&1) == *\""${wanted%+*}"[+\"]* ]] || { WHY="its API server is not $wanted yet" && return 1; }
    fi
    told=$(ask_api get node "$(installed_setting K8S_NODE)" \
        -o 'jsonpath={.status.nodeInfo.kubeletVersion} {range .status.conditions[?(@.type=="Ready")]}{.status} {.message}{end}' 2>&1) ||
        { WHY="its node cannot be read: $(tail -n1 <<<"$told" | cut -c-200)" && return 1; }
    read -r version ready told <<<"$told"
    if [ "${version%+*}" != "${wanted%+*}" ]; then
        WHY="its kubelet is $version, and not $wanted yet"
    elif [ "$ready" != True ]; then
        WHY="its node is not Ready: $told"
    else
        return 0
    fi
    return 1
}

# The program ends and starts again until the cluster accepts it, so an end is no failure yet.
why_it_retries() { # UNIT
    local line
    line=$(read_journal "$1" -n 30 2>/dev/null | grep -i fatal | tail -n1 | without_secrets)
    WHY="it stops and tries again${line:+: ${line#*msg=}}"
}

chart_files() { compgen -G "$HERE/charts/*.yaml" | sort; }

with_secrets() { insert_secrets <"$1" && printf %s "$FILLED"; } # FILE

# The cluster holds this digest once the charts run, so the record survives each server, and a restore takes it back.
charts_digest() {
    local file
    chart_files | while IFS= read -r file; do with_secrets "$file"; done | sha256sum | cut -d' ' -f1
}

charts_are_applied() {
    [ -z "$(chart_files)" ] || [ "$(ask_api -n kube-system get configmap rancher-gen -o 'jsonpath={.data.charts}' 2>/dev/null)" = "$(charts_digest)" ]
}

# --- the records of Kubernetes ---------------------------------------------------------------------------------------
# Owns their folder.

K8S_STATE=$STATE/kubernetes

create_kubernetes_records() { change mkdir -p "$K8S_STATE" || cannot_write "$K8S_STATE"; }

# The marks of unfinished work: the server is `stopped` for a restore, or is `leaving`. Only the existence of the file counts.
has_kubernetes_mark() { [ -e "$K8S_STATE/$1" ]; } # MARK

set_kubernetes_mark() { put_setting "$K8S_STATE/$1" yes; } # MARK

forget_kubernetes_mark() { remove_file "$K8S_STATE/$1"; } # MARK

# The cluster's token, from its rotation until this server has restarted with it.
has_new_token() { [ -e "$K8S_STATE/new-token" ]; }

new_token() { print_file "$K8S_STATE/new-token"; }

record_new_token() { write_private "$K8S_STATE/new-token" "$1"; } # TOKEN

forget_new_token() { remove_file "$K8S_STATE/new-token"; }

file_for_former_token() { echo "$K8S_STATE/token-until-$(date -u +%Y%m%d-%H%M%S)"; }

restore_log() { echo "$K8S_STATE/restore.log"; }

network_manager_record() { echo "$K8S_STATE/network-manager"; }

# A downloaded release has a folder with the name of its version. `program` appears there when all checks have passed.
folder_of_releases() { echo "$K8S_STATE"; }

release_folder() { echo "$K8S_STATE/$K8S_VERSION"; }

checked_program() { echo "$(release_folder)/program"; }

has_checked_release() { [ -e "$(checked_program)" ]; }

keep_checked_program() { { change sync "$1" && change mv "$1" "$(checked_program)"; } || cannot_write "$(checked_program)"; } # FILE

forget_releases() { change rm -rf "$K8S_STATE"/v[0-9]*; }

# --- the program and the API of Kubernetes ---------------------------------------------------------------------------
# Owns the questions to them, and about the processes of pods.

kube() { # ARGUMENTS of kubectl. An agent may only read its own node
    local program=("$K8S_DATA/bin/kubectl") config=$K8S_ETC/$K8S_PROGRAM.yaml
    if [ "$K8S_PROGRAM" = k3s ]; then program=("$K8S_BINARY" kubectl); fi
    if [ "$K8S_ROLE" = agent ]; then config=$K8S_DATA/agent/kubelet.kubeconfig; fi
    "${program[@]}" --kubeconfig "$config" --cache-dir /run/rancher-gen-kubectl "$@" 8>&- # never empty
}

ask_api() { kube --request-timeout=10s "$@"; }

version_of() { # PROGRAM
    "$1" --version 2>/dev/null | sed -n '1s/^[^ ]* version \([^ ]*\).*/\1/p'
}

# The annotation of a node that a deployment has cordoned. Other cordons belong to an administrator, and stay.
K8S_DRAINED=rancher-gen/drained

list_nodes() { # [NAME]: name, address, Ready, version and the annotation, with | between them
    ask_api get nodes ${1:+--field-selector "metadata.name=$1"} -o 'jsonpath={range .items[*]}{.metadata.name}|{.status.addresses[?(@.type=="InternalIP")].address}|{.status.conditions[?(@.type=="Ready")].status}|{.status.nodeInfo.kubeletVersion}|{.metadata.annotations.'"$K8S_DRAINED"'}{"\n"}{end}'
}

descendants() { # PID
    local child
    grep -lsx "PPid:$TAB$1" /proc/[0-9]*/status | cut -d/ -f3 | while read -r child; do echo "$child" && descendants "$child"; done
}

pod_processes() { # [shims]
    local pid
    grep -lsx containerd-shim /proc/[0-9]*/comm | cut -d/ -f3 | while read -r pid; do
        grep -qsa /run/k3s/containerd/ "/proc/$pid/cmdline" || continue
        if [ -n "${1-}" ]; then echo "$pid"; fi
        descendants "$pid"
    done
}

etcd_inode() { stat -c %i "$K8S_DATA/server/db/etcd" 2>/dev/null; }

# Succeeds if this machine was a member of a cluster. A server ignores the address to join as soon as it has this data.
has_joined() {
    if [ -n "$K8S_ETCD" ]; then [ -d "$K8S_DATA/server/db/etcd/member/wal" ]; else [ -s "$K8S_DATA/agent/client-kubelet.crt" ]; fi
}

lacks_policy() { [ "$(getenforce 2>/dev/null)" = Enforcing ] && ! rpm -q "$1-selinux" >/dev/null 2>&1; } # PROGRAM

# --- the list of checks ----------------------------------------------------------------------------------------------
# Owns their order. `deploy`, `status` and the alerts all read their problems.

# Generated from problems.txt: the function, and `deploy` if an inspection runs it too. Each function calls `problem`.
CHECKS=(
    'check_machine status'
    'check_firewall status'
    'check_traffic status'
    'check_mesh status'
    'check_memory status'
    'check_docker_rules deploy'
    'check_data deploy'
    'check_builds deploy'
    'check_timers deploy'
    'check_database deploy'
    'check_members deploy'
    'check_backups status'
    'check_disks status'
    'check_proxy_certificates status'
    'check_pending_restart status'
    'check_maintenance status'
    'check_upkeep status'
    'check_watcher status'
)

run_checks() {
    local row
    is_installed || return 0
    for row in "${CHECKS[@]}"; do # never empty
        if [[ $ACTION != inspect || $row == *' deploy' ]]; then "${row% *}"; fi
    done
}

# --- the age of backups ----------------------------------------------------------------------------------------------
# Owns the check of the times that backup.sh has recorded.

lacks_backup() { # SERVICE TEXT
    problem backup "$1" "$2"
    advise_on backup "$1" 'To make a backup now' "$(operator_command run "backup-$1")" repairs
}

check_backups() {
    local path service repository overdue proven count AGE
    for path in "$ETC"/backups/*/backup.conf; do
        [ -e "$path" ] || continue
        service=${path%/*} service=${service##*/}
        repository=$(backup_setting "$ETC" "$service" REPOSITORY) overdue=$(backup_setting "$ETC" "$service" OVERDUE)
        backup_age "$service" proven "$repository"
        proven=${AGE/#-*/null}
        if ! backup_age "$service" last "$repository"; then
            if is_older "@$(stat -c %Y "$path")" "$overdue"; then lacks_backup "$service" "$service has never had a backup"; fi
        elif [ "$AGE" -lt 0 ]; then
            lacks_backup "$service" "the clock has jumped, so the age of the last backup of $service is unknown. Its date is $((-AGE / 3600)) hours ahead"
            AGE=0
        elif [ "$AGE" -gt "$overdue" ]; then
            lacks_backup "$service" "the last backup of $service is $((AGE / 3600)) hours old"
        fi
        if has_vanished_backups "$service" && count=$(count_of_vanished "$service" "$repository"); then
            problem vanished "$service" "$count of the backups of $service have vanished from the storage. If that was on purpose, run on $NODE: $ETC/backup.sh forget $service"
        fi
        if has_later_backups "$service"; then
            broken_promise data "backup-$service" "$service has backups that are later than its data, as after a reset to a snapshot. It gets no further ones" \
                'If your file names this server, keep those backups, and go on with the current data' "$(command_to_install_again)" repairs
        fi
        report_item backup-ages "[\"$service\",{\"last\":$AGE,\"proven\":$proven}]"
    done
    for service in $(unfinished_restores); do problem restore "$service" "a restore of $service has not finished"; done
    for service in $(services_with_copy); do
        problem database-copy "$service" "a copy of a backup of $service takes room. To remove it, run on $NODE: $(program_of_copy "$service") remove-copy $service"
    done
}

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

# --- the promise about the data -----------------------------------------------------------------------------------------
# Owns the problems of services that lack their recorded data, or run on other data.

check_data() {
    local service folder path state hidden='' mount
    if ! has_used_data || ! has_identities; then return; fi
    if has_engine && mount=$(missing_mount_of_docker); then
        broken_promise data docker "$mount is not mounted, so Docker lacks its containers and volumes. It does not start without them" \
            'Attach the disk, and run there' "$(command_to_mount "$mount")" repairs
        return
    fi
    # shellcheck disable=SC2086
    if ! docker_is_stopped && can_ask_docker; then hidden=$(hidden_mounts $INSTALLED_CONTAINERS); fi
    while IFS=$TAB read -r service folder; do
        recorded_identity "$folder" >/dev/null || continue
        path=$(path_if_known "$folder")
        case $? in
        1) continue ;;
        2) leave_data_undecided "$service" "$folder" && continue ;;
        esac
        state=$(state_of_data "$folder" "$path")
        # A container can have the only copy of some writes. No advice may replace that, so it comes first.
        check_containers "$service" "$folder" "$state" "$hidden" || continue
        check_folder "$service" "$folder" "$state" "$path"
    done < <(used_data)
    report_accepted_copies
}

# Only the operator knows whether a copy is complete and recent.
report_accepted_copies() {
    local time folder last='' folders='' now
    has_accepted_copies || return 0
    while IFS=$TAB read -r time folder; do
        last=$time folders+="${folders:+, }$folder"
    done < <(accepted_copies)
    printf -v now '%(%s)T' -1
    past_event "$((now - last))" copy - "a copy has become the data in $folders, and gets the backups. Keep the original until you have checked that the copy is complete" \
        'To see the services' "$(operator_command status)" looks
}

# While Docker is down, the health of the services tells that.
leave_data_undecided() { # SERVICE VOLUME
    undecided data "$1"
    if is_report && ! docker_is_down; then report_row problems data "$1" "Docker does not answer, so the data of $1 in the volume $2 was not checked"; fi
}

# Fails if it has reported a problem.
check_containers() { # SERVICE FOLDER STATE, and the lines of `hidden_mounts`
    local name folder view place code=0
    while IFS=$TAB read -r name folder view; do
        if [ "$folder" != "$2" ] || [ "$(service_of "$name")" != "$1" ]; then continue; fi
        place=$(place_of "$2")
        if [ "$3" = recorded ]; then
            broken_promise mount "$name" "$name does not see the data in $place, because it started before that folder was there. It gets no backup, and a restart hides its writes so far" \
                "Copy any that you need from $view, and then run there" "docker restart $name" discards
        elif [ "$3" != unmounted ] && ! is_empty "$view"; then
            broken_promise mount "$name" "$name still has its data, but that is no longer the folder in $place. It gets no backup, and a restart would take that data away" \
                'Put the folder back. If that is not possible, save the data by running there' "cp -aT $view /root/$name-data" repairs
        else
            continue
        fi
        code=1
    done < <(printf '%s\n' "$4")
    return "$code"
}

check_folder() { # SERVICE FOLDER STATE PATH
    local mount place name=$1
    if [[ $3 == recorded || $3 == copied ]]; then return; fi
    place=$(place_of "$2")
    # Problems with one name would be one alert.
    if [[ $PROBLEM_LINES == *"problem${TAB}data$TAB$1$TAB"* ]]; then name=$1:${2// /_}; fi
    case $3/$(need_for "$1" "$2") in
    unmounted/*)
        mount=$(missing_mount_of "$4")
        broken_promise data "$name" "$mount is not mounted, so $1 lacks its data in $place. It waits for the disk, and gets no backup" \
            'Attach the disk, and run there' "$(command_to_mount "$mount")" repairs
        ;;
    empty/own) report_gone "$1" "$name" "the data of $1 in $place is gone. It does not start without it, and gets no backup" ;;
    empty/) report_gone "$1" "$name" "the data of $1 in $place is gone. Nothing keeps it from starting empty" ;;
    empty/member)
        broken_promise data "$name" "the data of $1 in $place is gone. This member does not start without it" \
            'To start it with a copy from the other members' "$(command_to_install_again)" repairs
        ;;
    replaced/own)
        # The installation records the new folder.
        if [ "$ACTION" = inspect ]; then say "  note: the data of $1 in $place was replaced. From now on, the current files are its data"; fi
        broken_promise data "$name" "the data of $1 in $place was replaced, so it can have started empty. It gets no backup" \
            'Check the data. To keep this folder, and all earlier backups' "$(command_to_install_again)" repairs
        ;;
    esac
}

report_gone() { # SERVICE NAME TEXT
    if [ ! -e "$ETC/backups/$1" ]; then
        broken_promise data "$2" "$3" 'Put the data back there. Or give up this one folder, and start with it empty' \
            "$(operator_command deploy "--leave $1")" discards
    elif has_remaining_files "$1"; then
        broken_promise data "$2" "$3" 'Put the data back there. Or restore it, which also discards the writes to its other folders since the backup' \
            "$(operator_command restore "$1")" discards
    else
        broken_promise data "$2" "$3" 'If no disk has it, restore it' "$(operator_command restore "$1")" repairs
    fi
}

has_remaining_files() { # SERVICE
    local service folder
    while IFS=$TAB read -r service folder; do
        if [ "$service" = "$1" ] && ! has_no_data "$folder"; then return 0; fi
    done < <(used_data)
    return 1
}

# Each call of Docker would wait for that disk too.
refuse_missing_disk_of_docker() {
    local mount
    if ! live || ! has_engine || ! has_identities || ! mount=$(missing_mount_of_docker); then return 0; fi
    die "$mount is not mounted, so Docker lacks its containers and volumes, and nothing was changed. Attach the disk, and run there: $(command_to_mount "$mount")"
}

# --- the member and the voter of a database with `placement` ---------------------------------------------------------
# Owns the problems that the program of the member reports, and the crashes of the voter.

# The leader before this one, and the fault of its disk if it has given up the lead for that.
PREDECESSOR='' FAULT_OF_PREDECESSOR=''

check_database() {
    local name
    for name in $INSTALLED_PROCESSES; do
        if is_installed_database "$name"; then
            check_data_member "$name"
        elif find_process_setting "$ETC" "$name" votes-for && [ -n "$PROCESS_SETTING" ]; then
            check_voter "$name"
        fi
    done
}

check_data_member() { # PROCESS
    local lines key kind text command effect
    if ! lines=$(print_member_report); then
        for kind in member archive vanished-archive; do undecided "$kind" "$1"; done
        return
    fi
    while IFS=$TAB read -r key kind text command effect; do
        case $key in
        state) report database "$kind" ;;
        predecessor) PREDECESSOR=$kind FAULT_OF_PREDECESSOR=$text ;;
        problem) problem "$kind" "$1" "$text" ;;
        advice) advise_on "$kind" "$1" "$text" "$command" "$effect" ;;
        operator-advice) advise_on "$kind" "$1" "$text" "$(operator_command "${command%% *}" "$(cut -s -d' ' -f2- <<<"$command")")" "$effect" ;;
        esac
    done <<<"$lines"
}

# The leader of etcd knows how much a voter has stored. With less, as after a reset to a snapshot, the voter panics at each start.
check_voter() { # PROCESS
    find_process_setting "$ETC" "$1" unit
    if [[ $PROBLEM_LINES != *"problem${TAB}service$TAB$1$TAB"* ]] || ! has_just_panicked "$PROCESS_SETTING"; then return; fi
    report has-crashing-voter true
    problem member "$1" "$1 keeps crashing on its data, as after a reset to a snapshot"
    advise_on member "$1" 'To set that data aside, and let it join again' "$(operator_command deploy)" repairs
}

# --- full disks ------------------------------------------------------------------------------------------------------
# Owns their check.

FULL_PERCENT=90

check_disks() {
    local paths space inodes place
    mapfile -t paths < <(
        printf '%s\n' / /var/log /var/lib/{docker,docker/volumes,containerd,rancher} "$STATE"
        sed -n 's/.*"data-root" *: *"\([^"]*\)".*/\1/p' "$DAEMON" 2>/dev/null
        used_data | cut -f2 | grep ^/
    )
    while read -r space inodes place; do
        if [[ $space == *[0-9]% && ${space%\%} -ge $FULL_PERCENT ]]; then
            problem disk "$place" "the disk at $place is $space full"
            advise_on disk "$place" 'To find the large folders, run there' "du -xh -d 4 -t 100M $(printf %q "$place")" looks
        elif [[ $inodes == *[0-9]% && ${inodes%\%} -ge $FULL_PERCENT ]]; then
            problem disk "$place" "the disk at $place has used $inodes of its inodes"
        fi
    done < <(df --output=pcent,ipcent,target "${paths[@]}" 2>/dev/null | sort -ub -k3) # never empty
}

# --- the firewall, and the rules of Docker ---------------------------------------------------------------------------
# Owns their checks.

check_firewall() {
    local line fault='' has_bans='' repaired unbanned now
    if [ ! -e "$FIREWALL" ]; then return; fi
    while IFS= read -r line; do
        case $line in
        IPv?': loaded') ;;
        IPv?': loaded, with added rules that open nothing') has_bans=yes ;;
        IPv?': not loaded') fault='the firewall is not loaded' ;;
        IPv?:*) : "${fault:=another program has changed the firewall}" ;;
        *' is new and not covered'*) : "${fault:=the firewall does not cover the new interface ${line%% *}}" ;;
        'the networks of the services are not connected'*)
            broken_promise firewall routes "the rules that connect the services' networks are gone. Their containers cannot reach each other" \
                'To add them, run there' "$FIREWALL repair" repairs
            ;;
        *' is allowed until the next deployment')
            report_row problems gap "${line%% *}" \
                "${line%% *} can reach all ports, because of \`firewall.sh allow\`. If it needs access, add it to the topology file. To end the exception: $(command_to_install_again)"
            ;;
        # The installed rules are loaded, or the earlier ones. The user has seen the deployment fail.
        *) report_row problems gap update "a change of the firewall is unfinished. To finish it: $(command_to_install_again)" ;;
        esac
    done < <(bash "$FIREWALL" status 2>/dev/null)
    if [ -n "$fault" ]; then
        broken_promise firewall - "$fault. Strangers can reach ports that the topology closes" 'To load it' "$(command_to_install_again)" repairs
    fi
    printf -v now '%(%s)T' -1
    if unbanned=$(time_of_ban_removal) && [ "$((now - unbanned))" -lt "$WARNING_SECONDS" ]; then has_bans=yes; fi
    # No port was open, so this is no alert. But the author of a ban has to learn that it does not last.
    if [ -n "$has_bans" ]; then
        report_row problems gap bans \
            "rules were added to the chains RANCHER-GEN*, and the guard removes such rules. They opened no port. To ban an address, run there: iptables -t mangle -I PREROUTING -s ADDRESS -j DROP"
    fi
    if repaired=$(time_of_firewall_repair); then
        past_event "$((now - repaired))" gap firewall \
            "the firewall was gone or changed, and was loaded again at $(date -ud "@$repaired" '+%F %R') UTC. Until then, strangers could reach closed ports" \
            'To find the program that did it, run there' "journalctl --since=@$((repaired - 30)) --until=@$((repaired + 1))" looks
    fi
}

# Only a start of Docker writes its chains, and that restarts the containers. So nothing here repairs them.
check_docker_rules() {
    has_engine || return 0
    has_docker_rules
    case $? in
    0) return ;;
    2) undecided docker - && return ;;
    esac
    docker_uses_iptables || return 0
    broken_promise docker - "the iptables rules of Docker are gone. Containers can fail to connect out, to get their clients, and to start" \
        'To write them again, which restarts the containers, run there' 'systemctl restart docker' repairs
}

# --- copies of this node ---------------------------------------------------------------------------------------------
# Owns the check that this is the machine that was installed.

check_machine() {
    is_other_machine || return 0
    broken_promise machine - "$DIFFERENCE, so it can be a copy. It makes no backups, and sends neither alerts nor the heartbeat" \
        'If it is the original, check its network. Switch a copy off. To use the machine as it is, write its address into a file, and run' "$(operator_command deploy)" repairs
}

# --- sites in maintenance --------------------------------------------------------------------------------------------
# Owns their report.

# Someone has asked for the maintenance, so `status` shows it, and no alert is sent.
check_maintenance() {
    local site
    while IFS= read -r site; do
        report_row problems maintenance "$site" "$site is in maintenance, so visitors get the status 503"
    done < <(sites_in_maintenance)
}

# --- the roles of members --------------------------------------------------------------------------------------------
# Owns their report, and the problems that the leader sees.

check_members() {
    local name rows role member address number
    for name in $INSTALLED_PROCESSES; do
        find_member_script "$name" list || continue
        # The watcher asks each minute, and only a leader can have a problem.
        [ -n "$WITH_RESULT" ] || find_member_script "$name" switch || continue
        if ! rows=$(list_members "$name"); then undecided replica "$name" && continue; fi
        while read -r role member address number; do
            [[ $number =~ ^[0-9]+$ ]] || continue
            report_row members "$name" "$role" "$member" "$address" "$number"
            if [ "$role" = leader ] && [ "$ACTION" != inspect ]; then
                check_synchronous_replica "$name" "$rows"
                check_failover "$name" "$number"
            fi
        done <<<"$rows"
    done
}

check_synchronous_replica() { # PROCESS ROWS
    find_process_setting "$ETC" "$1" without-replica
    if [[ -z $PROCESS_SETTING || $'\n'$2 == *$'\nsynchronous '* ]]; then return; fi
    problem replica "$1" "$1 has no synchronous replica, so $PROCESS_SETTING"
    advise_on replica "$1" 'To see why' "$(operator_command logs "$1")" looks
}

check_failover() { # PROCESS, TIME of its promotion
    local now cause=${FAULT_OF_PREDECESSOR:+, because the disk of $PREDECESSOR $FAULT_OF_PREDECESSOR}
    # A leader that starts again is promoted too.
    [[ $PREDECESSOR != "$NODE" && $2 -gt $(time_of_last_switch) ]] || return 0
    printf -v now '%(%s)T' -1
    past_event "$((now - $2))" failover "$1" "$1 has failed over to $NODE at $(date -ud "@$2" '+%F %T') UTC$cause" \
        'To see why' "$(operator_command logs "$1")" looks
}

# --- memory -------------------------------------------------------------------------------------------------------------
# Owns the report of low memory, and of the services that the kernel has killed for it.

MEMORY_INFO=/proc/meminfo
LOW_MEMORY_PERCENT=10
LIST_BY_MEMORY='systemd-cgtop -m -n 1'

check_memory() {
    local percent
    percent=$(awk '$1 == "MemTotal:" { total = $2 } $1 == "MemAvailable:" { print int(100 * $2 / total) }' "$MEMORY_INFO")
    if [ "${percent:-100}" -lt "$LOW_MEMORY_PERCENT" ]; then
        broken_promise memory - "only $percent% of its memory is available. The kernel will kill services when it runs out" \
            'To find the largest ones, run there' "$LIST_BY_MEMORY" looks
    fi
    check_memory_kills
}

# Docker forgets a kill when it restarts the container, so this reads the kernel's log. Linux 4.19 and later name the control group.
check_memory_kills() {
    local kills name group last now time cause remedy
    kills=$(dmesg 2>/dev/null | sed -n 's/^\[ *\([0-9]*\).*oom-kill:constraint=\([A-Z_]*\).*task_memcg=\([^,]*\).*/\1 \2 \3/p')
    if [ -z "$kills" ]; then return; fi
    IFS=. read -r now _ </proc/uptime
    for name in $INSTALLED_PROCESSES $INSTALLED_CONTAINERS; do
        if is_process "$name"; then
            group=/$(process_setting "$ETC" "$name" unit)
        elif [ -n "${FACTS[$name]-}" ] && facts_of "$name"; then
            group=${FACT[id]}
        else
            continue
        fi
        last=$(grep -F -- "$group" <<<"$kills" | tail -n1)
        if [ -z "$last" ]; then continue; fi
        read -r time cause _ <<<"$last"
        if [ "$cause" = CONSTRAINT_MEMCG ]; then
            cause="$name had reached its memory limit" remedy='Raise its mem-limit, and deploy'
        else
            cause='the node had no more memory' remedy='Give the node more memory, or set mem-limit for its services and deploy'
        fi
        # A deployment helps only after an edit of the file, so the command to paste only looks.
        past_event "$((now - time))" memory "$name" \
            "the kernel killed a process of $name $(((now - time) / 60)) min ago, because $cause. Its work at that time was lost. $remedy" \
            'To see the present use of memory, run there' "$LIST_BY_MEMORY" looks
    done
}

report_memory_for_stand_ins() {
    local name
    for name in $INSTALLED_CONTAINERS; do
        [[ -e $HERE/installer/stand-ins/$name && -n ${FACTS[$name]-} ]] || continue
        if facts_of "$name" && find_used_memory "${FACT[pid]}"; then report_item used-memory "[\"$name\",$KIBIBYTES]"; fi
    done
    if [ -d "$HERE/installer/stand-ins" ] && find_kibibytes MemAvailable "$MEMORY_INFO"; then report available-memory "$KIBIBYTES"; fi
}

# --- the tunnel to the other nodes -----------------------------------------------------------------------------------
# Owns its check.

check_mesh() {
    has_mesh || return 0
    try_mesh installed_mesh fault
    case $? in
    0) broken_promise tunnel - "the WireGuard tunnel $ANSWER" 'To restore it' "$(command_to_install_again)" repairs ;;
    1) check_mesh_sessions ;;
    *) mesh_is_unchecked "$ANSWER" ;;
    esac
}

check_mesh_sessions() {
    local name endpoint
    if ! try_mesh installed_mesh silent; then
        mesh_is_unchecked "$ANSWER"
        return
    fi
    while read -r name endpoint; do
        if [ -z "$name" ]; then continue; fi
        broken_promise tunnel "$name" "the WireGuard tunnel to $name is dead, so no traffic passes. That node is off, lacks this node's key, or $endpoint/udp is blocked" \
            'To see the last handshake, run there' 'wg show rgen-mesh' looks
    done <<<"$ANSWER"
}

# The other checks go on, and the open alerts about single members neither end nor count again.
mesh_is_unchecked() { # REASON
    local reason=${1//$'\n'/ } name
    # The watcher reads no result. Its text goes into a chat, so it gets no output of another program.
    if [ -z "$WITH_RESULT" ]; then reason=${reason%%:*}; fi
    broken_promise tunnel - "the WireGuard tunnel cannot be checked. $reason" 'To see the tunnel, run there' 'wg show rgen-mesh' looks
    while read -r name _; do undecided tunnel "$name"; done < <(mesh_members)
}

# --- jobs, stand-ins and certificates --------------------------------------------------------------------------------
# Owns their reports, which also find their problems.

# It reads the variables of `report_jobs`.
check_job() { # JOB
    local reason='its last run was interrupted, or could not start' previous
    # A deployment can have gone back to a version whose job had succeeded before.
    if [[ -n $is_other_version && ! -e $UNITS/rancher-gen-job@$1.timer ]]; then return; fi
    if is_paused "$1"; then
        reason="its timer is stopped for a copy of data, until \`deploy\` has finished"
    elif [ -n "$is_running" ]; then
        # A frequent job can be running at every check, so the run before it counts.
        if [ ! -e "$UNITS/rancher-gen-job@$1.timer" ] || ! previous=$(code_of_previous_run "$1"); then
            undecided job "$1" && return
        fi
        if [ "$previous" = 0 ]; then return; fi
        reason="its last run ended with exit code $previous"
    elif [ -n "$is_timed_out" ]; then
        reason="its last run was stopped at its \`time-limit\`"
    elif [[ -z $began || $code == 0 ]]; then
        return
    elif [ -n "$code" ]; then
        reason="its last run ended with exit code $code"
    fi
    problem job "$1" "job $1: $reason"
    # Unlike a job of the user, a backup is safe to repeat.
    if [[ $1 == backup-* && -d $ETC/backups/${1#backup-} ]] && ! is_paused "$1"; then
        advise_on job "$1" 'To try it again, and see its output' "$(operator_command run "$1")" repairs
    fi
}

report_jobs() {
    local name began code version fields is_running is_timed_out is_other_version
    # A service that waits for data has its reason in the report of health.
    for name in $ON_HOLD; do
        if is_held_back "$name"; then continue; fi
        report_text held "$name"
        service_problem "$name" 'it waits for an unfinished deployment'
    done
    for name in $INSTALLED_JOBS; do
        began='' code='' is_running='' is_timed_out='' is_other_version=''
        fields="\"name\":\"$name\",\"image\":$(json "$(image_of_job "$name")")"
        if is_paused "$name"; then fields+=',"paused":true'; fi
        if job_is_running "$name"; then is_running=yes fields+=',"running":true'; fi
        if read -r began code < <(last_run "$name"); then
            fields+=",\"started\":\"$(date -ud "@$began" '+%F %T')\"${code:+,\"exit-code\":$code}"
            if [ "$code" != 0 ] && has_timed_out "$name"; then is_timed_out=yes fields+=',"timed-out":true'; fi
            version=$(version_of_last_run "$name")
            grep -qF " $name $version" "$UNITS/$(job_unit "$name")" || is_other_version=yes fields+=',"other-version":true'
        fi
        check_job "$name"
        report_item jobs "{$fields}"
    done
}

report_stand_ins() {
    local name role
    find_stand_ins
    for name in $WITH_STAND_INS; do
        report_text stand-ins "$name"
        if ! facts_of "$STAND_IN$name" || [ "${FACT[running]}" != true ]; then
            role='no stand-in runs'
        elif stand_in_has "$name" serves || switch_rules "$name/" >/dev/null; then
            role="the new version serves from $STAND_IN$name"
        else
            role='the new version runs without clients'
        fi
        problem update "$name" "the update of $name has not finished: $role"
    done
    for name in "${!FACTS[@]}"; do
        if [ -e "$HERE/installer/stand-ins/$name" ] && has_anonymous_volume "$name"; then report_text with-anonymous-volumes "$name"; fi
    done
}

report_gates() {
    if ! has_gates; then return; fi
    report has-gates true
    problem update haproxy 'a deployment has not finished, so the sites that either version closes stay closed'
}

# A plan needs the state for the new domains and the new directory.
report_acme() {
    local script=$ACME name state expiry problem account title
    if [ "$ACTION" = inspect ]; then script=$NEW_ACME; fi
    if [ ! -e "$script" ]; then return; fi
    if account=$(bash "$script" account); then report_string acme-account "$account"; fi
    while IFS=$TAB read -r name state expiry problem; do
        report_row domains "$name" "$state" "${expiry#-}" "$problem"
        # An alert cannot contain `*`.
        title="the certificate of $name"
        if [[ $name == '*.'* ]]; then title="the wildcard certificate of ${name#??}"; fi
        if [ "$state" != valid ]; then
            problem domain "$name" "$title has the state $state"
        elif [ -z "$problem" ] || [ -z "$(dns_provider_of "$script")" ]; then
            continue
        elif [[ $problem == 'an order has started'* ]]; then
            # An order through a DNS provider can take several rounds of the watcher.
            undecided domain "$name"
        else
            problem domain "$name" "$title could not be renewed, and expires on $expiry"
        fi
    done < <(bash "$script" status)
}

EXPIRY_DAYS=14

check_expiry() { # NAME TIME
    if is_older "$2" "-$((EXPIRY_DAYS * 86400))"; then
        problem certificate "$1" "the certificate of $1 is valid only until $(date -ud "$2" +%F)"
    fi
}

# Checks the certificates from `certificate-secret`.
check_proxy_certificates() {
    local path expiry
    for path in $(listed | grep '/haproxy/certs/.*\.pem$'); do
        expiry=$(x509 -noout -enddate -in "$path" 2>/dev/null) || continue
        check_expiry "$(basename "$path" .pem)" "${expiry#*=}"
    done
}

# --- timers ----------------------------------------------------------------------------------------------------------
# Owns the check that they run.

# `check_watcher` has the timer of the alerts, and `check_job` the timers that a copy of data has paused.
check_timers() {
    local path timers=() states position name consequence command
    for path in "$UNITS"/rancher-gen-*.timer; do
        name=${path##*@}
        if [[ ! -e $path || $path == */rancher-gen-alerts.timer ]] || is_paused "${name%.timer}"; then continue; fi
        if is_paused_for_backup "${path##*/}"; then continue; fi
        timers+=("${path##*/}")
    done
    if has_automatic_updates; then timers+=(apt-daily-upgrade.timer); fi
    if [ -z "${timers[*]-}" ]; then return; fi
    read_unit_states "${timers[@]}" # never empty
    mapfile -t states <<<"$ANSWER"
    for position in "${!timers[@]}"; do
        if [[ ! ${states[position]-} =~ ^(inactive|failed)$ ]]; then continue; fi
        name=${timers[position]%.timer}
        case $name in
        rancher-gen-job@backup-*) consequence="${name#*@backup-} gets no backups" ;;
        rancher-gen-job@*) consequence="The job ${name#*@} does not run" ;;
        rancher-gen-guard@*) consequence='A lost firewall does not come back' ;;
        apt-*) consequence='No security update is installed' ;;
        *acme*) consequence='The certificates are not renewed' ;;
        *) consequence='Its checks do not run' ;;
        esac
        command="systemctl start $name.timer"
        # CentOS 7 cannot do both in one command.
        if ! unit_is_enabled "$name.timer"; then command="systemctl enable $name.timer; $command"; fi
        broken_promise timer "$name" "the timer $name is stopped. $consequence" 'To start it, run there' "$command" repairs
    done
}

# --- the connections of containers that no `traffic-to` declares -----------------------------------------------------
# Owns their check, and the words for them.

# A port scan would fill the screen.
MOST_UNDECLARED_LINES=20

# Prints a sentence without a full stop.
describe_undeclared() { # VERB SERVICE ENTRY DESTINATION
    local verb=$1 service=$2 entry=$3 destination=$4
    case $destination/$entry in
    169.254.169.254:*) echo "$service $verb $destination, the provider's metadata service. Only on AWS, \`containers: true\` under \`access\` of its pool allows that" ;;
    */-) echo "$service $verb $destination. To allow it, name that address under \`endpoints\`, and add it to \`traffic-to\` of $service" ;;
    *:protocol-*) echo "$service $verb $destination. \`traffic-to\` cannot declare that protocol" ;;
    *) echo "$service $verb $destination. To allow it, add to \`traffic-to\` of $service: \"$entry\"" ;;
    esac
}

check_traffic() {
    local mode seen service entry destination now verb='has tried to reach' text count=0
    mode=$(container_firewall_of "$ETC")
    if [ -z "$mode" ]; then return; fi
    if [ "$mode" = enforce ]; then verb='was blocked from'; fi
    printf -v now '%(%s)T' -1
    while IFS=$TAB read -r seen service entry destination; do
        # Until it is declared, `report` keeps a connection from the next mode. A blocked one only matters while it is tried.
        if [ "$mode" = enforce ] && [ "$((now - seen))" -ge "$WARNING_SECONDS" ]; then continue; fi
        if [ "$((count += 1))" -gt "$MOST_UNDECLARED_LINES" ]; then continue; fi
        text=$(describe_undeclared "$verb" "$service" "$entry" "$destination")
        if [ "$entry" = - ]; then entry=$destination; fi
        # During an update, the installed table lacks the connections that the new version may open.
        if [ "$mode" = enforce ] && [ "$((now - seen))" -lt "$ALERT_SECONDS" ] && [ -z "$(print_firewall_notice)" ]; then
            problem blocked "$service/$entry" "$text"
        else
            report_row problems undeclared "$service/$entry" "$text"
        fi
    done < <(undeclared_connections "$ETC")
    if [ "$count" -gt "$MOST_UNDECLARED_LINES" ]; then
        report_row problems undeclared - "$((count - MOST_UNDECLARED_LINES)) more connections are undeclared. To list all, run there: $ETC/iptables/traffic.sh undeclared"
    fi
}

# A blocked connection only times out, so the application's log rarely names it. If the failed services have none, the
# cause can be one that they call, or whose network they share.
explain_blocked_connections() { # FAILED...
    local failed=" $* " seen service entry destination now line of_failed='' of_others=''
    if [ "$(container_firewall_of "$HERE")" != enforce ]; then return; fi
    printf -v now '%(%s)T' -1
    while IFS=$TAB read -r seen service entry destination; do
        if [ "$((now - seen))" -ge "$ALERT_SECONDS" ]; then break; fi
        line="install.sh: $(describe_undeclared 'was blocked from' "$service" "$entry" "$destination")"$'\n'
        if [[ $failed == *" $service "* ]]; then of_failed+=$line; else of_others+=$line; fi
    done < <(undeclared_connections "$HERE" | sort -s -k1,1nr)
    sed -n "1,${MOST_UNDECLARED_LINES}p" < <(printf %s "${of_failed:-$of_others}")
}

# --- the upkeep of the operating system ------------------------------------------------------------------------------
# Owns the warnings about it. They are slow and never urgent, so only `rancher-gen status` asks for them.
# Automatic updates make a pending restart an alert, because no person has seen the update.

check_upkeep() {
    local packages
    if [ -z "$WITH_RESULT" ] || [ -n "$HOLDER" ]; then return; fi
    check_passwords
    if has_unsynchronised_clock; then
        report_row problems upkeep clock "the clock is not synchronised, and certificates and backups depend on it. To see why, run there: timedatectl"
    fi
    mapfile -t packages < <(waiting_security_updates)
    if [ "${#packages[@]}" != 0 ]; then
        report_row problems upkeep updates \
            "packages with a security update: ${#packages[@]}, such as ${packages[0]}. To install them on one node after another: $(operator_command reboot "--upgrade --if-needed")"
    fi
    if ! has_automatic_updates; then check_replaced_files warn_of_restart; fi
}

# With Systems Manager, passwords are the administrator's choice, unless the whole internet can try them.
check_passwords() {
    local settings port place='' users ALLOWS_ONLY_KEYS
    command -v sshd >/dev/null || return 0
    ALLOWS_ONLY_KEYS=$(kept_setting ALLOWS_ONLY_KEYS)
    if ! settings=$(sshd_settings); then
        if [ -n "$ALLOWS_ONLY_KEYS" ]; then report_row problems upkeep passwords "$UNKNOWN_PASSWORDS"; fi
        return
    fi
    if port=$(public_port_of_sshd "$settings"); then place=" on port $port, which is open to the internet"; fi
    if [ -z "$ALLOWS_ONLY_KEYS$place" ]; then return; fi
    if sshd_admits "$settings"; then
        report_row problems upkeep passwords "$(describe_passwords "$place")"
        return
    fi
    users=$(users_with_exception "$settings" sshd_settings)
    if [ -n "$users" ]; then
        report_row problems upkeep passwords \
            "sshd accepts the password of ${users//$'\n'/, }$place, because of a \`Match\` block in $(files_with_passwords match)"
    fi
}

check_pending_restart() {
    local packages
    if [ -n "$HOLDER" ] || ! has_automatic_updates; then return; fi
    if update_needs_reboot; then
        alert_restart - 'an update needs a reboot' 'To reboot one node after another' --if-needed
    fi
    check_replaced_files alert_restart
    if ! packages=$(held_updates); then
        undecided restart held-updates
    elif [ -n "$packages" ]; then
        alert_restart held-updates "updates wait that can close security holes, and would restart services: ${packages//$'\n'/, }" \
            'To install them on one node after another' '--upgrade --if-needed'
    fi
}

check_replaced_files() { # FUNCTION that reports one
    local report_function=$1 name path
    while read -r name path; do
        "$report_function" "$name" "$name still runs the earlier $path, which an update has replaced" 'To use the new one' --if-needed
    done < <(replaced_files)
}

warn_of_restart() { report_row problems upkeep "$1" "$2. $3: $(operator_command reboot "$4")"; } # NAME PROBLEM PURPOSE OPTIONS

alert_restart() { broken_promise restart "$1" "$2" "$3" "$(operator_command reboot "$4")" repairs; } # NAME PROBLEM PURPOSE OPTIONS

# --- the watcher of the alerts ---------------------------------------------------------------------------------------
# Owns the check that it works.

# The watcher does not read its own findings back.
check_watcher() {
    local unit kind name text
    if [ ! -d "$ETC/alerts" ] || [ "$HERE" = "$ETC/alerts" ]; then return; fi
    for unit in rancher-gen-alerts.{timer,socket}; do
        if [ ! -e "$UNITS/$unit" ] || unit_is_active "$unit"; then continue; fi
        problem alerts "$unit" "the alerts do not work. Run there: systemctl start $unit"
        advise_on alerts "$unit" 'To start the alerts, run there' "systemctl start $unit" repairs
    done
    if unit_has_state rancher-gen-alerts.service failed; then
        problem alerts watcher 'the watcher of the alerts fails. Run there: journalctl -u rancher-gen-alerts'
    fi
    while IFS=$TAB read -r kind name text; do problem "$kind" "$name" "$text"; done < <(findings_of_watcher)
}

# --- backups, and their restore. The present data is set aside, and never deleted ------------------------------------
# Owns the calls of backup.sh, and the exchange of the folders.

# Sets `told` of the caller to the output without the notes, which it passes on if the call succeeds.
call_backup() { # SUBJECT, WORDS for backup.sh
    local code=0 note settings=(LC_ALL=C "OTHER_STORAGE=$(other_storage)" "PINNED_IMAGE=${PINNED_IMAGE-}")
    if accepts backup-differs; then settings+=(ACCEPTS_DIFFERENCES=yes); fi
    if accepts failed-statements; then settings+=(LENIENT=yes); fi
    waiting_for "$1" '' change_quietly run_with_secrets env "${settings[@]}" bash "$HERE/backup.sh" "${@:2}" || code=$? # never empty
    told=$(printf %s "$told" | without_secrets | sed 's/backup\.sh: //g')
    if [ "$code" != 0 ]; then return "$code"; fi
    while IFS= read -rd '' note; do say "  note: $note"; done < <(notes_in <<<"$told")
}

# Prints each line `note: …` with the indented lines after it, and a NUL character.
notes_in() {
    local line note=''
    while IFS= read -r line || { [ -z "$note" ] || printf '%s\0' "$note"; false; }; do
        if [[ -n $note && $line == '    '* ]]; then note+=$'\n'$line && continue; fi
        [ -z "$note" ] || printf '%s\0' "$note"
        if [[ $line == 'note: '* ]]; then note=${line#note: }; else note=''; fi
    done
}

# Fails if restic is missing in a dry run. The user has not confirmed the plan yet, so no other package is installed.
provide_restic() {
    if ! command -v restic >/dev/null; then
        if [ -n "$DRY" ]; then report pull true && return 1; fi
        install_packages restic
    fi
    restic_is_usable
    return 0
}

list_backups() { # SERVICE
    local told
    provide_restic || return 0
    told=$(run_with_secrets env "OTHER_STORAGE=$(other_storage)" bash "$HERE/backup.sh" list "$1" 2>&1 </dev/null) ||
        die "$(why_not_listed "$1" "$(printf %s "$told" | without_secrets)")"
    report_backups "$1" "$told"
}

# Like `list_backups`, for the archives of a database. The end of a closed one is in its log, which only PostgreSQL can read.
list_spans() { # SERVICE
    local told span data
    data=$(process_setting "$HERE" "$1" database)
    data=${data%/*}
    if ! command -v pgbackrest >/dev/null || [ ! -e "/usr/lib/postgresql/${data##*/}/bin/pg_waldump" ]; then
        if [ -n "$DRY" ]; then report pull true && return; fi
        install_packages "pgbackrest openssh-client postgresql-${data##*/}"
    fi
    find_member_program "$1"
    told=$(run_with_secrets sh "$MEMBER_PROGRAM" spans 2>&1 </dev/null) ||
        die "the archive of $1 cannot be read. Check the server, its login and the password: $(printf %s "$told" | without_secrets)"
    while IFS= read -r span; do
        if [[ $span == '{'* ]]; then report_item spans "$span"; fi
    done <<<"$told"
}

# restic tries a silent server for up to a quarter of an hour, and a deployment waits meanwhile.
SEARCH_SECONDS=60

# Like `list_backups`, for a deployment. A repository that does not exist yet has no backups, and any other failure is only reported.
search_backups() { # SERVICE
    local told password repository seconds=$SEARCH_SECONDS
    provide_restic || return 0
    # Only this list lets the backups go on, so it gets no limit.
    if has_later_backups "$1"; then seconds=0; fi
    told=$(run_with_secrets timeout "$seconds" bash "$HERE/backup.sh" list "$1" 2>&1 </dev/null)
    case $? in
    0) report_backups "$1" "$told" && return ;;
    124) told="it has not answered within $SEARCH_SECONDS s" ;;
    esac
    # A new password opens the storage only after the first step of the deployment, which adds it for installed services.
    password=$(replaced_secrets_of "$1" BACKUP_PASSWORD)
    if [[ -n $password && $told == *'wrong password'* ]] && has_line "$(services_with_storage)" "$1"; then
        SECRET_VALUES[$password]=${REPLACED_VALUES[$password]} REPLACED_VALUES[$password]=''
        search_backups "$1"
        return
    fi
    repository=$(backup_setting "$HERE" "$1" REPOSITORY)
    if [[ $repository == /* ]] && missing_mount_of "$repository" >/dev/null; then
        told="$(missing_mount_of "$repository") is not mounted"
    elif lacks_repository "$told"; then
        return
    fi
    report_string unreadable "$(printf %s "$told" | without_secrets | grep -v '^Is there a repository' | head -n 3)"
}

report_backups() { # SERVICE LIST
    local time id data bytes cluster term number node machine fields
    while read -r time id data bytes _ _ cluster term number node machine _; do
        fields="\"time\":$time,\"id\":\"$id\",\"data\":\"$data\",\"bytes\":$bytes"
        if is_ahead "$time"; then fields+=',"is-ahead":true'; fi
        if [ "${number:-0}" != 0 ]; then
            fields+=",\"cluster\":$(json "$cluster"),\"term\":$term,\"number\":$number,\"node\":$(json "$node"),\"machine\":$(json "$machine")"
        fi
        report_item snapshots "{$fields}"
    done < <(grep -E '^[0-9]+ [0-9a-f]+ [0-9a-f]+ [0-9]+ ' <<<"$2")
    # It is read after the list, so that a backup that has just ended does not look forgotten.
    read_last_maker "$1"
    if [ -n "$FILE_TEXT" ]; then report_string last-maker "$FILE_TEXT"; fi
}

why_not_listed() { # SERVICE MESSAGES
    local remedy='Check the server and its login'
    case $2 in
    *'wrong password'*) remedy='BACKUP_PASSWORD does not open them' ;;
    *'does not exist'* | *'no such file'*)
        remedy='Its repository does not exist. Either it has had no backup yet, or the service, the cluster or its environment has a new name: then rename that folder in the storage'
        if [ -n "$(backup_setting "$HERE" "$1" HAS_ARCHIVE)" ]; then remedy='It has no dump in this storage. Its archive needs none: choose a time with --at'; fi
        ;;
    esac
    if [ -n "$(other_storage)" ]; then remedy+='. --from-secrets passes the secrets of the other environment'; fi
    echo "the backups of $1 cannot be listed. $remedy. restic says:"
    grep -v '^Is there a repository' <<<"$2" | sed 's/^/  /'
}

# Sets PINNED_IMAGE of the caller to the build that the service runs.
prepare_scratch_container() { # SERVICE
    local name image build
    name=$(backup_setting "$HERE" "$1" CONTAINER)
    if [ -n "$name" ] && ! exists_here "$name"; then ONLY_JOB=$name install_certificates; fi
    if read -r _ _ image build _ < <(pinned_containers | awk -v name="$name" '$2 == name'); then
        PINNED_IMAGE=$(repository_of "$image"):rancher-gen-$build
    fi
}

start_copy_of_backup() { # SERVICE ID
    local told PINNED_IMAGE=''
    load_secrets
    prepare_scratch_container "$1"
    call_backup "the copy of $1" start-copy "$1" "$2" </dev/null || die "$told"$'\n'"The data of $1 was not changed"
}

remove_copies_of_backups() {
    local service
    for service in $(services_with_copy); do run bash "$(program_of_copy "$service")" remove-copy "$service"; done
}

stage_backup() { # SERVICE CHOICE
    local told PINNED_IMAGE=''
    prepare
    prepare_scratch_container "$1"
    prepare_choice "$1" "$2"
    call_backup "the scratch copy of $1" stage "$1" "$2" </dev/null || die "$told"$'\n'"The data of $1 was not changed"
    record_choice "$1" "$2"
}

# A repeated restore sets aside what its first attempt has restored.
note_aside() { # SERVICE FOLDER PATH
    local first
    first=$(first_aside "$1" "$2")
    if [[ $first == /* && -e $first ]]; then
        say "  note: the earlier data of $1 is in $first, until you remove it. \`restore --undo\` brings it back"
    fi
    if [[ $first != "$3" && -e $3 ]]; then say "  note: the data of $1 since the interrupted restore is in $3, until you remove it"; fi
}

replace_data() { # SERVICE
    local at folder folders path paths=() aside told
    mapfile -t folders < <(backup_setting "$HERE" "$1" FOLDERS)
    with_installed_clients remember_addresses
    for folder in "${folders[@]}"; do # never empty
        [[ $folder == /* ]] || docker_has volume "$folder" || run docker volume create --name "$folder"
        stop_writers "$folder"
        path=$(path_of "$folder") || exit 1
        paths+=("$(readlink -m "$path")")
    done
    begin_restore "$1"
    if is_staged "$1" undo || [[ $(backup_setting "$HERE" "$1" METHOD) != dump ]]; then expect_former_passwords "$1"; fi
    forget_staged "$1"
    for at in "${!folders[@]}"; do
        path=${paths[at]} aside=${paths[at]}.before-restore-$(date +%Y-%m-%d-%H%M%S)
        while [ -e "$aside" ]; do aside+=+; done
        record_aside "$1" "${folders[at]}" "$(if is_empty "$path"; then echo -; else echo "$aside"; fi)"
        waiting_for "the exchange of $path" '' change_quietly exchange_folder "$path" "$(scratch_folder "$1" "$at")" "$aside" ||
            die "$path cannot be replaced: $told"
        note_aside "$1" "${folders[at]}" "$aside"
        [[ ${folders[at]} == /* ]] || attempt docker volume rm "${folders[at]}.rancher-gen-scratch"
        forget_identity "${folders[at]}"
        record_received "$1" "${folders[at]}"
    done
    forget_scratch "$1"
    report changed true
}

load_backup() { # SERVICE
    local told note="$1 keeps its earlier databases as before-restore-…, until you drop them. \`restore --undo\` brings them back"
    if is_staged "$1" upgrade; then
        # No other member has the last dump.
        take_lead "$1"
        note="the files of the old version of $1 stay in their place, until you remove them"
    fi
    # An undo now concerns this load, and no earlier return to a point in time.
    forget_aside "$1"
    call_backup "$1 to load its dump" load "$1" </dev/null
    case $? in
    0) report changed true && say "  note: $note" ;;
    3) ;;
    *) die "$told" ;;
    esac
}

refuse_unfinished_restores() {
    local service
    # `rancher-gen deploy` decides from the report.
    if ! live || ! has_backup_records || [ -n "$HOLDER" ] || [ "$ACTION" = inspect ]; then return; fi
    for service in $(unfinished_restores); do
        is_left "$service" || die "a restore of $service has not finished. Run \`rancher-gen restore\` again, or accept its data as it is with: --leave $service"
        end_restore "$service"
    done
}

# --- the stops before a restore or an upgrade ---------------------------------------------------------------------------
# Owns the stop of the clients and of the writers, and the last dump of a database whose version changes.

# A client that waits for a migration is removed, because the units start a held container that exists, also at boot.
stop_clients() { # NAMES
    local name
    pause_jobs
    for name; do
        exists_here "$name" || continue
        if is_process "$name"; then
            control_users stop "$(process_setting "$ETC" "$name" unit)"
        elif has_line "$(wait_list | cut -f1)" "$name"; then
            # shellcheck disable=SC2086
            write_hold "$name" $ON_HOLD
            read_installed
            remove_container "$name"
        else
            control_users stop "$name"
        fi
    done
}

# After a failed restore, the other jobs stay paused, because they can use the data. It reports what does not run.
resume_backups() { # NAMES of containers and processes
    local name
    for name in $(paused_jobs); do
        if [[ $name =~ ^(check-)?backup-(.+) && -d $ETC/backups/${BASH_REMATCH[2]} ]] && change systemctl start "rancher-gen-job@$name.timer"; then
            forget_paused_job "$name"
        else
            report_text paused "$name"
        fi
    done
    for name; do
        if is_process "$name"; then
            unit_is_active "$(process_setting "$ETC" "$name" unit)" || report_text stopped "$name"
        elif ! facts_of "$name" || [ "${FACT[running]}" != true ]; then
            report_text stopped "$name"
        fi
    done
}

# From here until the next installation, nothing starts the writers of a folder, also at boot.
stop_writers() { # FOLDER|VOLUME
    local path users
    { path=$(path_of "$1") && users=$(users_of "$path"); } || exit 1
    fence "$1"
    # shellcheck disable=SC2046
    if [ -n "$users" ]; then control_users stop $(users_of "$path"); fi
}

make_last_dump() { # SERVICE
    local told
    # The new server is installed, and is empty until it has loaded this dump.
    if awaits_last_dump "$ETC" "$1"; then return; fi
    if is_process "$1"; then forget_last_dump "$1"; else stop_for_last_dump "$1"; fi
    call_backup "the last dump of $1" freeze "$1" </dev/null || die "$told"$'\n'"The data of $1 was not changed"
    record_target_format "$1" "$(backup_setting "$HERE" "$1" FORMAT)"
}

# Succeeds if the last dump of a service has yet to be loaded into the host process that a folder describes.
awaits_last_dump() { # FOLDER SERVICE
    local format
    format=$(backup_setting "$1" "$2" FORMAT 2>/dev/null)
    [ -n "$format" ] && has_target_format "$2" "$format" && has_line "$(unfinished_restores)" "$2"
}

stop_for_last_dump() { # SERVICE
    local folder
    [ "$(backup_setting "$ETC" "$1" METHOD 2>/dev/null)" = dump ] || die "the installed version of $1 has no \`backup\` with a dump, and it was not stopped"
    # A service that could start since its last dump can have later writes.
    if ! compgen -G "$UNITS/*.d/$FENCE" >/dev/null || exists_here "$1"; then forget_last_dump "$1"; fi
    with_installed_clients remember_addresses
    while IFS= read -r folder; do stop_writers "$folder" </dev/null; done < <(backup_setting "$ETC" "$1" FOLDERS)
}

# The last dump has all writes only as long as the service cannot start. So this comes before the fences go.
end_upgrades() {
    local service
    has_backup_records || return 0
    # A killed backup.sh has left its server on the data.
    for service in $(services_with scratch/on-real-data); do
        attempt docker stop -t 900 "rancher-gen-scratch.$service"
        attempt docker rm -f "rancher-gen-scratch.$service"
        forget_scratch "$service"
    done
    for service in $(services_with final); do
        if awaits_last_dump "$HERE" "$service"; then continue; fi
        if [ "$(chosen_backup "$service")" = upgrade ]; then end_restore "$service"; fi
        forget_last_dump "$service"
    done
}

# --- assets of neighbouring versions ---------------------------------------------------------------------------------
# Owns the calls of assets.sh around an installation. The unit of the containers points their mounts at the files.

# An image that is still missing gets its assets from the unit, which pulls it.
add_assets() { # add|stand-in CONTAINER
    local image told
    if [ ! -e "$HERE/installer/assets.list" ] || ! has_line "$(cut -f1 "$HERE/installer/assets.list")" "$2"; then return 0; fi
    image=$(next_image_of "$2") || return 0
    progress assets "$2"
    waiting_for "the assets of $2" '' change_quietly bash "$HERE/installer/assets.sh" "$1" "$2" "$image" ||
        die "no service was changed, because $told"
}

# A deployment does this on all nodes before it replaces a container, so each replica can answer for the pages of the others.
provide_assets() {
    local name
    if [ ! -e "$HERE/installer/assets.list" ] || ! live || [ -n "$DRY" ] || ! engine_answers; then return 0; fi
    while read -r name; do add_assets add "$name" </dev/null; done < <(cut -f1 "$HERE/installer/assets.list" | uniq)
}

# Comes after the stand-ins have ended. A held container still has the mounts of the earlier version.
remove_old_assets() {
    if ! has_assets || [ -n "$HELD" ] || [ -n "$STILL" ]; then return; fi
    if [ -e "$HERE/installer/assets.list" ]; then
        change bash "$HERE/installer/assets.sh" prune || say "  note: the old assets cannot be removed"
    else
        forget_assets
    fi
}

# --- clients of containers that get another address ------------------------------------------------------------------
# Owns the restart of the clients whose server has another address.

# The clients that the last call of `restart_clients` has restarted.
RESTARTED_CLIENTS=''

# Prints the running clients that started before one of their servers, if that server has lost a known address.
stale_clients() { # LINES of `read_addresses`
    local name id started addresses row
    local -A ids=() start_times=() current=() moved=()
    while read -r name id started addresses; do
        if [ -n "$addresses" ]; then ids[$name]=$id start_times[$name]=$started current[$name]=" $addresses "; fi
    done <<<"$1"
    while read -r name id addresses; do
        if [[ -z ${ids[$name]-} || ${current[$name]} == *" $addresses "* || $id/$addresses == "${ids[$name]}/-" ]]; then continue; fi
        moved[$name]=$(date -d "${start_times[$name]}" +%s%N)
    done < <(known_addresses)
    for row in "${CLIENTS[@]}"; do # never empty
        started=${start_times[${row%% *}]-}
        for name in ${row#* }; do
            if [[ -n $started && -n ${moved[$name]-} ]] && [ "$(date -d "$started" +%s%N)" -lt "${moved[$name]}" ]; then
                echo "${row%% *}"
                break
            fi
        done
    done
}

loses_container() {
    local stack name
    for stack in $STARTED_STACKS; do
        for name in $(print_from_docker ps --filter "label=com.docker.compose.project=$(project_of "$stack")" --format '{{.Names}}'); do
            has_line "$(containers_of "$stack")" "${name#"$STAND_IN"}" || is_held "$name" || return 0
        done
    done
    return 1
}

# A new server can be a removed one with another name, whose alias the clients know. Prints it like a stopped one.
renamed_servers() { # LINES of `read_addresses`
    local name absent=''
    # shellcheck disable=SC2048 # names of containers
    for name in ${CLIENTS[*]#* }; do
        if [[ $'\n'$1 != *$'\n'"$name "* ]]; then absent+="$name none -"$'\n'; fi
    done
    if [ -n "$absent" ] && loses_container; then printf %s "$absent"; fi
}

servers_of() { # CLIENT LINES: prints the name and the addresses of each
    local row
    for row in "${CLIENTS[@]}"; do # never empty
        if [ "${row%% *}" = "$1" ]; then awk -v names=" ${row#* } " 'index(names, " " $1 " ") { $2 = $3 = ""; print }' <<<"$2"; fi
    done
}

# Comes before a container can get another address. A dry run reports the restarts that an earlier run has left.
remember_addresses() {
    local name lines
    if [ -z "${CLIENTS[*]-}" ]; then return; fi
    if [ -z "$DRY" ]; then
        lines=$(read_addresses)
        store_addresses "$lines"$'\n'"$(renamed_servers "$lines")"
    elif follows_addresses && ! docker_is_stopped && engine_answers; then
        for name in $(stale_clients "$(read_addresses)"); do report_text restarts "$name" && run docker restart "$name"; done
    fi
}

# A client can get another address too, so the caller repeats this until no client has restarted.
restart_clients() {
    local name lines servers only=only
    RESTARTED_CLIENTS=''
    follows_addresses || return 0
    lines=$(read_addresses)
    for name in $(stale_clients "$lines"); do
        # The old container of a client stays stale if its replacement fails.
        if awaits_replacement "$name"; then only='' && continue; fi
        # Meanwhile, two containers that are each other's clients would restart each other for ever.
        servers=$(servers_of "$name" "$lines")
        if [ "${RESTARTED_FOR[$name]-}" = "$servers" ]; then continue; fi
        RESTARTED_FOR[$name]=$servers
        store_addresses "$lines"
        progress restart "$name"
        say "  a server of $name has another address"
        run docker restart "$name"
        RESTARTED_CLIENTS+=" $name"
    done
    store_addresses "$lines" "$only"
}

settle_clients() {
    restart_clients
    while [ -n "$RESTARTED_CLIENTS" ]; do restart_clients; done
}

# --- containers ---------------------------------------------------------------------------------------------------
# Owns the start, the restart and the removal of containers.

# Stops and removes a container; the engine would start a stopped one when it starts itself. With an anonymous volume it
# stays: nothing else tells whose data that is, and a later container of this name uses it again.
remove_container() { # ID
    local name told
    # Somebody else can have removed it meanwhile.
    name=$(name_of "$1") || return 0
    if [ -z "$(anonymous_volumes "$name")" ]; then
        progress remove "$name"
        say "  remove the container $name"
        { waiting_for "$name to stop" '' change_quietly docker stop "$1" && change_quietly docker rm "$1"; } ||
            die "the container $name cannot be removed: $told"
        return
    fi
    ask_docker inspect -f '{{.State.Running}}/{{.HostConfig.RestartPolicy.Name}}' "$1"
    case $ANSWER in false/always | false/on-failure | true/*) ;; *) return ;; esac
    progress stop "$name"
    say "  stop the container $name and keep it: it has data in an anonymous volume"
    waiting_for "$name to stop" '' change_quietly docker stop "$1"
    # Docker before 1.11 cannot change it. A removed container leaves its volumes.
    change_quietly docker update --restart=unless-stopped "$1" || change docker rm -f "$1" >/dev/null
}

remove_containers() { # PROJECT
    local id
    for id in $(in_project "$1"); do remove_container "$id"; done
}

# Removes the containers of services that left this node or have another name now.
remove_others() { # STACK
    local id name wanted=''
    for name in $(containers_of "$1"); do
        if facts_of "$name"; then wanted+=" ${FACT[id]}"; fi
    done
    for id in $(in_project "$(project_of "$1")"); do
        if [[ $wanted == *" $id"* ]]; then continue; fi
        # An interrupted start can have left it under another name, which its unit corrects.
        name=$(name_of "$id" | sed 's/^[0-9a-f]\{12\}_//')
        if is_held "${name#"$STAND_IN"}" || containers_of "$1" | grep -qxF -- "$name"; then continue; fi
        # `docker compose run` made it for a person.
        if ask_docker inspect -f '{{index .Config.Labels "com.docker.compose.oneoff"}}' "$id" && [ "$ANSWER" = True ]; then continue; fi
        remove_container "$id"
    done
}

find_starts() { # CONTAINERS: sets STARTS to a line with the name, the id and the start time of each
    local name
    STARTS=''
    for name; do
        if facts_of "$name"; then STARTS+=${STARTS:+$'\n'}"$name ${FACT[id]} ${FACT[started]}"; fi
    done
}

newer() { # PATH EPOCH: whether the file changed since; rsync and cp keep only the other time
    [ -e "$1" ] && [ "$(stat -c %Z "$1")" -gt "$2" ]
}

# Restarts a supervising unit only if its file or the secrets are newer than its start, or for another build.
change_stack() { # STACK
    local unit=rancher-gen-$1.service since
    if supervises "$unit"; then
        since=$(start_time_of_unit "$unit")
        if newer "$(compose_file_of "$unit")" "$since" || newer "$SECRETS_FILE" "$since" || has_rebuilt_container "$1"; then
            control restart "$unit"
        fi
        return
    fi
    # It changes containers whose description or secrets have changed, starts those that do not run, and leaves the others alone.
    control reload "$unit"
}

change_containers() {
    local stack unit
    for stack in $STARTED_STACKS; do
        # The plan of a deployment has these removals from the installed files.
        if [ "$ACTION" != inspect ] && ! keeps_containers && engine_answers; then remove_others "$stack"; fi
    done
    remove_old_networks
    change_processes early
    for unit in $PLANNED_UNITS; do
        case $unit in
        *.timer) control start "$unit" ;;
        # Elsewhere, the target of the mode starts it.
        rancher-gen-firewall.service) has_engine || control start "$unit" ;;
        "$NETWORK") keeps_networks || change systemctl start "$unit" || unit_failed "$unit" ;;
        esac
    done
    for stack in $STARTED_STACKS; do
        if unit_is_active "rancher-gen-$stack.service"; then change_stack "$stack"; fi
    done
    if [ -e "$HERE/systemd/rancher-gen-$MODE.target" ]; then control start "rancher-gen-$MODE.target"; fi
    if [ -n "$DRY" ]; then return; fi
    FACTS=()
    for stack in $STARTED_STACKS; do
        unit=rancher-gen-$stack.service
        if ! unit_is_active "$unit"; then unit_failed "$unit"; fi
    done
}

# The new configuration files can be the repair, and the restart of a broken container interrupts nothing.
restart_broken() {
    local name
    find_outdated
    for name in $OUTDATED; do
        # A single failed check can be chance.
        is_well "$name" || { sleep "$STEADY" && unless_busy is_well "$name"; } || run docker restart "$name"
    done
}

# If a container ends while the disk is full, Docker goes on listing it as running. Compose trusts that list, and never starts it.
# An update of its settings corrects the list. A start could run a version or use data that this installation replaces.
correct_listed_states() { # CONTAINERS
    local name listed
    for name; do
        if facts_of "$name" && [ "${FACT[running]}" = false ] && has_line "${listed=$(print_from_docker ps -q --no-trunc)}" "${FACT[id]}"; then
            attempt docker update --cpu-shares 0 "$name" # 0 keeps the value
        fi
    done
}

remove_unstartable_containers() { # CONTAINERS
    local name
    for name; do
        if ! is_held "$name" && needs_new_container "$name"; then remove_container "${FACT[id]}"; fi
    done
}

record_restarts() { # with the result of `find_outdated`
    # shellcheck disable=SC2086
    write_restarts $OUTDATED
    if has_restarts; then
        report next '"restart"'
        say "$NODE: configuration files of running containers have changed: $OUTDATED"
        say "  to restart these, one after the other: $HERE/install.sh --restart"
    fi
}

# --- containers and networks of this host that are not ours ----------------------------------------------------------
# Owns the conflicts with ours.

# Networks whose addresses a new network needs: those of a project that is taken over, and earlier ones of ours.
THEIR_NETWORKS=() OLD_NETWORKS=()
PROBLEMS=()

# Succeeds if a deployment has no network to create or to remove.
keeps_networks() { ! reloads_units && has_wanted_networks; }

# Succeeds if running containers use each network of this folder, and no container uses an earlier one.
has_wanted_networks() {
    local row
    for row in ${NETWORKS[@]+"${NETWORKS[@]}"}; do is_in_use "${row%% *}" || return; done
    for row in ${MEMBERS[@]+"${MEMBERS[@]}"}; do
        [[ ${row#* } != rancher-gen* || " ${NETWORKS[*]-} " == *" ${row#* } "* ]] || return
    done
}

# Succeeds if the node has containers of ours, and this folder has each of them in the same stack.
keeps_containers() {
    local id
    for id in ${OWN[@]+"${OWN[@]}"}; do
        if [[ ${NAME_OF[$id]} == "$STAND_IN"* || ${NAME_OF[$id]} == "$DRAFT".* ]]; then continue; fi
        [[ " ${CONTAINERS[*]-}" == *" ${PROJECT_OF[$id]#rancher-gen-} ${NAME_OF[$id]} "* ]] || return
    done
    [ -n "${OWN[*]-}" ]
}

is_wanted() { has_line "$NEEDED_CONTAINERS" "$1"; } # NAME

is_new() { # CONTAINER or JOB
    local id
    for id in ${OWN[@]+"${OWN[@]}"}; do
        if [ "${NAME_OF[$id]}" = "$1" ]; then return 1; fi
    done
    [ ! -e "$UNITS/$(job_unit "$1")" ]
}

is_same_data() { # OUR_SOURCE THEIR_VOLUME THEIR_FOLDER
    if [[ $1 == /* ]]; then [[ $1 == "$3" || $1 -ef $3 ]]; else [ "$1" = "$2" ]; fi
}

# Reports a problem that can be intended. TEXT ends in the words for that case.
doubt() { # TEXT [ID]
    local id=${2:-take-over-data}
    if refuses "$id"; then PROBLEMS+=("$1, add --accept $id"); else say "  note: ${1%%. *}"; fi
}

# A conflict stops a new service. An installed service has lived with it, and its update must stay possible.
conflict() { # CONTAINER ID WHAT [ID of the refusal]
    local text state='' remedy
    if [ -n "${RETURNS[$2]}" ]; then state=', and starts again with Docker'; fi
    text="$1 needs $3, but $(described "$2") has it$state"
    remedy="To replace it, write \`takes-over: [$(entry_of "$2")]\` in the pool of $NODE"
    if ! is_new "$1"; then
        say "  note: $text. $remedy"
    elif [ -n "${4-}" ]; then
        doubt "$text. $remedy. To let both write there" "$4"
    else
        PROBLEMS+=("$text. $remedy")
    fi
}

is_rival() { # ID
    [[ " ${OTHERS[*]-} " == *" $1 "* && (${RUNS[$1]} == true || -n ${RETURNS[$1]}) ]] && ! is_taken "$1"
}

find_conflicts() {
    local row own id name protocol first last address their_protocol their_address ports volume folder
    for id in ${OTHERS[@]+"${OTHERS[@]}"}; do
        name=${NAME_OF[$id]}
        if is_wanted "$name" && [ -z "$(job_field "$name" 1)" ] && ! is_taken "$id"; then conflict "$name" "$id" 'its name'; fi
    done
    for row in ${THEIR_PORTS[@]+"${THEIR_PORTS[@]}"}; do
        IFS=$US read -r id their_protocol their_address ports <<<"$row"
        if [ -z "$ports" ] || ! is_rival "$id"; then continue; fi
        for own in ${PORTS[@]+"${PORTS[@]}"}; do
            read -r name protocol first last address <<<"$own"
            if [[ $protocol != "$their_protocol" || ${ports%-*} -gt $last || ${ports#*-} -lt $first ]] || ! is_wanted "$name"; then continue; fi
            case $their_address in '' | 0.0.0.0 | :: | "${address:-$their_address}") conflict "$name" "$id" "the port $ports/$protocol" ;; esac
        done
    done
    for row in ${THEIR_DATA[@]+"${THEIR_DATA[@]}"}; do
        IFS=$US read -r id volume folder _ <<<"$row"
        is_rival "$id" || continue
        for_each_user "$volume" "$folder" conflict_about_data "$id"
    done
}

# Runs a command with the name and the source of each wanted container whose data is that volume or folder.
for_each_user() { # VOLUME FOLDER COMMAND...
    local mount name kind source
    for mount in ${MOUNTS[@]+"${MOUNTS[@]}"}; do
        IFS=: read -r name _ kind source <<<"$mount"
        if [ "$kind" = data ] && is_wanted "$name" && is_same_data "$source" "$1" "$2"; then "${@:3}" "$name" "$source"; fi
    done
}

conflict_about_data() { conflict "$2" "$1" "$(place_of "$3")" shared-data; } # ID NAME SOURCE

# The operator may have stopped a service in order to repair its data with a one-off command.
find_one_off_conflicts() {
    local row id volume folder
    for row in ${THEIR_DATA[@]+"${THEIR_DATA[@]}"}; do
        IFS=$US read -r id volume folder _ <<<"$row"
        if is_own "$id" && [[ ${RUNS[$id]} == true && ${NAME_OF[$id]} == "${ONE_OFF##*/}"-* ]]; then
            for_each_user "$volume" "$folder" doubt_about_one_off "$id"
        fi
    done
}

doubt_about_one_off() { # ID NAME SOURCE
    if [ -n "$(job_field "$2" 1)" ] || is_running_container "$2"; then return; fi
    doubt "$2 would start on $(place_of "$3"), but the one-off container ${NAME_OF[$1]} writes there. Wait for its command, or end it. To let both write there" shared-data
}

plan_removal() { # NETWORK PROJECT RANGE WANTED_RANGE
    local id user=''
    if [[ " ${OLD_NETWORKS[*]-} ${THEIR_NETWORKS[*]-} " == *" $1 "* ]]; then return; fi
    for id in $(members_of "$1"); do
        if is_rival "$id"; then user=$id; fi
    done
    if [ -n "$user" ]; then
        PROBLEMS+=("the range $4 overlaps $3 of the network $1, which $(described "$user") uses. Write another \`cidr\` or \`service-network\`, or \`takes-over: [$(entry_of "$user")]\`")
    elif [[ $1 == rancher-gen[-_]* ]]; then
        OLD_NETWORKS+=("$1")
    elif [[ -n $2 && " $TAKES_OVER " == *" $2 "* ]]; then
        THEIR_NETWORKS+=("$1")
    else
        PROBLEMS+=("the range $4 overlaps $3 of the network $1. Write another \`cidr\` or \`service-network\`, or remove the network: docker network rm $1")
    fi
}

check_networks() {
    local row name ranges range other project theirs their
    THEIR_NETWORKS=() OLD_NETWORKS=()
    for row in ${NETWORKS[@]+"${NETWORKS[@]}"}; do
        read -r name ranges <<<"$row"
        if is_in_use "$name" || docker_has network "$name"; then continue; fi
        [ -n "$ranges" ] || PROBLEMS+=("the network $name does not exist. Create it with \`docker network create $name\`, or remove \`existing\` from its bridge")
        while IFS=$US read -r other project theirs; do
            for their in $theirs; do
                for range in $ranges; do
                    if ranges_overlap "$range" "$their"; then plan_removal "$other" "$project" "$their" "$range"; fi
                done
            done
        done < <(all_networks)
    done
}

# Fails if Docker cannot be asked yet. It changes nothing.
check_neighbours() {
    if ! live || [ -z "$COMPOSE" ]; then return 0; fi
    if docker_is_stopped; then return 1; fi
    # A dry run has changed nothing since its first reading. A deployment needs the facts for its builds next.
    if [ -z "$DRY" ] || [ -z "$HAS_READ_CONTAINERS" ]; then
        find_stand_ins
        if [ -n "$HOLDER" ]; then
            read_containers_and_builds "$PRESENT_CONTAINERS ${WITH_STAND_INS// / $STAND_IN}" || return 1
        else
            read_containers || return 1
        fi
    fi
    PROBLEMS=()
    find_conflicts
    find_one_off_conflicts
    plan_take_over
    check_networks
    if [[ $ACTION == inspect && "${PUT[*]-} " == *"$TAB$UNITS/$NETWORK "* ]] && has_wanted_networks; then report keeps-networks true; fi
    if [ -z "${PROBLEMS[*]-}" ]; then return 0; fi
    die "no service was changed, because of the containers and the data on $NODE:"$'\n'"$(printf '  %s\n' "${PROBLEMS[@]}" | awk '!seen[$0]++')" # never empty
}

# Docker cannot change a network, and refuses a second one with the same addresses. Its containers are recreated anyway.
remove_old_networks() {
    local name id
    for name in ${OLD_NETWORKS[@]+"${OLD_NETWORKS[@]}"}; do
        for id in $(members_of "$name"); do
            if is_own "$id"; then attempt docker stop "${NAME_OF[$id]}"; fi
        done
        attempt docker network rm "$name"
    done
}

# --- the removal of containers and networks --------------------------------------------------------------------------
# Owns it for the containers that no unit removes.

# Containers that starters started run on without these, and would be open to all without the firewall.
remove_started() {
    local name
    for name in $STARTED; do
        if ask_docker inspect "$name"; then run docker rm -f "$name"; fi
    done
}

# Removes our networks that no container is in. A stopped container needs its network to start again.
remove_network() { # [NAMES of those that stay]
    local name names used
    names=$(print_from_docker network ls | grep -Eo ' rancher-gen(-[0-9.]*-[0-9]*|_[^ ]*) ' | tr -d ' ' | grep -vxF -- "$(printf '%s\n' "$@")")
    if [ -z "$names" ]; then return; fi
    used=$(used_networks)
    for name in $names; do
        if ! printf '%s\n' "$used" | grep -qxF "$name"; then attempt docker network rm "$name"; fi
    done
}

# Their commands end with their containers.
remove_one_offs() {
    local name
    for name in $(one_off_containers); do attempt docker rm -fv "$name"; done
    change rm -rf "$ONE_OFF"-*
}

# --- containers that are replaced in the background -----------------------------------------------------------------
# Owns the list of containers that this run has yet to replace. Their health says nothing about the new version.
#
# A container that waits for the health check of another one is replaced by a separate unit, after `systemctl reload` has ended.

# By the name of such a container: that unit, and the id of the container before the change.
declare -A REPLACED_BY=() EARLIER_ID=()
# The units that are still at work.
REPLACING=''

# Runs before the containers change.
expect_replacements() {
    local stack unit name
    for stack in $STARTED_STACKS; do
        unit=$(waiting_unit_of "rancher-gen-$stack.service")
        if [ ! -e "$HERE/systemd/$unit" ]; then continue; fi
        REPLACING+=" $unit"
        for name in $(waiting_containers "$stack"); do
            if facts_of "$name"; then REPLACED_BY[$name]=$unit EARLIER_ID[$name]=${FACT[id]}; fi
        done
    done
}

# Call it before `look_at`, so that no container changes in between. The installation is finished with the last unit.
look_at_replacements() {
    local unit busy=''
    if [ -z "$REPLACING" ]; then return; fi
    for unit in $REPLACING; do
        if unit_is_busy "$unit"; then busy+=" $unit"; fi
    done
    REPLACING=$busy
    finish_unless_replacing
}

finish_unless_replacing() { [ -n "$REPLACING" ] || mark_finished; }

# Succeeds if a container is still the one from before this run, and can yet be replaced. It sets WHY.
awaits_replacement() { # NAME
    [[ -n ${REPLACED_BY[$1]-} && "$REPLACING " == *" ${REPLACED_BY[$1]} "* ]] || return 1
    if facts_of "$1" && [ "${FACT[id]}" != "${EARLIER_ID[$1]}" ]; then return 1; fi
    WHY="it waits for its turn in ${REPLACED_BY[$1]}"
}

# Prints the seconds that the containers of those units may need to stop.
replacement_patience() {
    local unit seconds most=0
    for unit in $REPLACING; do
        find_setting TimeoutStopSec "rancher-gen-${unit#*@}"
        seconds=${SETTING%$'\n'}
        if [ "${seconds:-0}" -gt "$most" ]; then most=$seconds; fi
    done
    echo "$most"
}

# --- the take-over of containers that ran here before ----------------------------------------------------------------
# Owns the decision what to stop and to copy, and these changes.
#
# A take-over runs before the units are installed, and records each change before making it. Otherwise a reboot could start
# old and new containers on the same data.

# The ids of the containers to stop, oldest first; and ID, TARGET, SOURCE FOLDER and VOLUME for each copy.
TO_STOP=() TO_COPY=()
# The lines that complete the record.
TO_RECORD=()

# Prints the containers that ran before the take-over, and that somebody has removed since.
removed_containers() {
    local kind id name running
    while IFS=$US read -r kind id name _ running; do
        if [[ $kind == container && $running == true ]] && ! docker_has container "$id"; then echo "$name"; fi
    done < <(take_over_records)
}

has_way_back() { is_recorded container && [ -z "$(removed_containers)" ]; }

# The old containers can run again after --uninstall, so the next take-over has to check their data again.
forget_take_over() {
    if ! has_take_over; then return; fi
    # shellcheck disable=SC2016 # awk expands it
    edit_records '$1 == "copied" { $1 = "former" } $1 !~ /^(project|absent|copying)$/'
    if has_way_back; then
        say "  note: the containers that were taken over stay stopped. To start them, run install.sh --hand-back from a rendered folder of $NODE"
    fi
}

is_taken() { [[ " $TAKES_OVER " == *" $(entry_of "$1") "* ]]; } # ID

# Prints the container of this folder that replaces an old one. Several projects can have a `db`, so the best match wins.
successor_of() { # ID
    local row word service=${SERVICE_OF[$1]} project=${PROJECT_OF[$1]} found
    for word in "${NAME_OF[$1]%.taken-over}" "$project-$service" "${project}_$service" "$service"; do
        for row in ${NAMES[@]+"${NAMES[@]}"}; do
            read -r found service _ <<<"$row"
            if [[ $word == "$found" || $word == "$service" ]]; then echo "$found" && return; fi
        done
    done
    found=$(printf '%s \n' ${NAMES[@]+"${NAMES[@]}"} | grep -F " ${SERVICE_OF[$1]} " | cut -d' ' -f1)
    if [[ $found != *$'\n'* ]]; then echo "$found"; fi
}

plan_copy() { # ID TARGET FOLDER VOLUME SUCCESSOR
    local size free place=$3 state
    state=$(copy_state "$2")
    # A container that runs again has newer data than its copy.
    if [[ $state == copied && ${RUNS[$1]} != true ]] || [[ "${TO_COPY[*]-}" == *"$US$2$US$3$US"* ]]; then return; fi
    if [[ "${TO_COPY[*]-}" == *"$US$2$US"* ]]; then
        doubt "$(place_of "$2") would get the anonymous volumes of two containers, one of them ${NAME_OF[$1]}. Give each its own volume. To copy only the first"
        return
    fi
    # Only an unfinished copy that no service has used is overwritten.
    if data_exists "$2" && { [ "$state" != copying ] || ! is_new "$5"; } && has_files "$(path_of "$2")"; then
        doubt "${NAME_OF[$1]} has its data in an anonymous volume, but $(place_of "$2") has data too. To copy it there, empty or remove $2. To start with the data of $2"
        return
    fi
    if [[ $2 == /* ]]; then place=$2; fi
    while [ ! -e "$place/" ]; do place=${place%/*}; done
    size=$(du -sk "$3" | cut -f1) free=$(df -Pk "$place/" | awk 'NR == 2 { print $4 }')
    if [ "${size:-0}" -gt "${free:-0}" ]; then
        PROBLEMS+=("the copy of the data of ${NAME_OF[$1]} needs $((size / 1024)) MiB, and $((free / 1024)) MiB are free: make room on the disk")
    fi
    TO_COPY+=("$1$US$2$US$3$US$4")
}

# Succeeds if a volume or folder has data, and a container of this folder does not mount it. Without a name, any container counts.
is_left_behind() { # VOLUME FOLDER [CONTAINER]
    local own source
    if [ -z "$1" ]; then
        case $2/ in // | /dev/* | /etc/* | /lib/* | /proc/* | /run/* | /sys/* | /tmp/* | /usr/* | /var/log/* | /var/run/*) return 1 ;; esac
    fi
    for own in ${MOUNTS[@]+"${MOUNTS[@]}"}; do
        IFS=: read -r _ _ _ source <<<"$own"
        if [[ -n $source && $own == "${3:+$3:}"* ]] && is_same_data "$source" "$1" "$2"; then return 1; fi
    done
    has_files "$2"
}

# Compares the data of an old container with the mounts of its successor.
plan_data_of() { # ID
    local name row id volume folder target own source kind
    name=$(successor_of "$1")
    if [ -z "$name" ]; then
        # A tool that has ended needs no successor.
        if [[ ${RUNS[$1]} != true && ${POLICY_OF[$1]} == no ]]; then return; fi
        say "  note: no service replaces $(described "$1")"
    fi
    for row in ${THEIR_DATA[@]+"${THEIR_DATA[@]}"}; do
        IFS=$US read -r id volume folder target <<<"$row"
        if [[ $id != "$1" || -z $folder ]]; then continue; fi
        source='' kind=''
        for own in ${MOUNTS[@]+"${MOUNTS[@]}"}; do
            if [[ $own == "$name:$target:"* ]]; then IFS=: read -r _ _ kind source <<<"$own"; fi
        done
        if [ -z "$name" ]; then
            is_left_behind "$volume" "$folder" || continue
            doubt "${NAME_OF[$1]} has data in $(place_of "${volume:-$folder}"), which no service uses. Mount it, or give its service the alias ${SERVICE_OF[$1]:-${NAME_OF[$1]}}. To leave it behind"
        elif [[ ! $volume =~ ^[0-9a-f]{64}$ && -z $kind ]]; then
            is_left_behind "$volume" "$folder" "$name" || continue
            doubt "${NAME_OF[$1]} has data in $(place_of "${volume:-$folder}"), which $name does not mount. Add ${volume:-$folder}:$target to \`volumes\`. To leave it behind"
        elif [[ ! $volume =~ ^[0-9a-f]{64}$ ]]; then
            if [ "$kind" != data ] || is_same_data "$source" "$volume" "$folder"; then continue; fi
            doubt "$name would use $(place_of "$source"), but ${NAME_OF[$1]} has its data in $(place_of "${volume:-$folder}"). Write ${volume:-$folder}:$target under \`volumes\`. To start without that data"
            EXPLAINED+="$US$source$US"
        elif [ "$kind" = data ]; then
            plan_copy "$1" "$source" "$folder" "$volume" "$name"
            EXPLAINED+="$US$source$US"
        elif [ -z "$kind" ] && has_files "$folder"; then
            doubt "${NAME_OF[$1]} has data in an anonymous volume at $target, and $name has no volume there. To carry it over, add ${name}_${target##*/}:$target to \`volumes\`. To leave it behind"
        fi
    done
}

report_missing_data() {
    local row name kind source similar
    for row in ${MOUNTS[@]+"${MOUNTS[@]}"}; do
        IFS=: read -r name _ kind source <<<"$row"
        if [[ $kind != data || $EXPLAINED == *"$US$source$US"* ]] || ! is_new "$name" || data_exists "$source"; then continue; fi
        EXPLAINED+="$US$source$US"
        if [[ $source == /* ]]; then
            doubt "$source does not exist, so $name would start without data. Correct the path, or create the folder. To start empty"
        else
            similar=$(print_from_docker volume ls -q | grep -F -- "_$source" | head -n3 | paste -sd' ')
            doubt "the volume $source does not exist, so $name would start without data. Write the name that \`docker volume ls\` shows${similar:+ ($similar)}, or create the volume. To start empty"
        fi
    done
}

# Decides what to stop and to copy. An entry's data is checked until its take-over has succeeded, and if it runs again.
plan_take_over() {
    local entry id found names is_first='' EXPLAINED=''
    TO_STOP=() TO_COPY=() TO_RECORD=()
    for entry in $TAKES_OVER; do
        found='' names=''
        for id in ${OTHERS[@]+"${OTHERS[@]}"}; do
            if [ "$(entry_of "$id")" != "$entry" ]; then continue; fi
            found=yes
            if [ "${RUNS[$id]}" = true ] || ! is_recorded project "$entry"; then plan_data_of "$id"; fi
            if [[ ${RUNS[$id]} != true && ${POLICY_OF[$id]} == no ]] && ! is_wanted "${NAME_OF[$id]}"; then continue; fi
            if ask_docker inspect -f '{{.HostConfig.AutoRemove}}' "$id" && [ "$ANSWER" = true ]; then
                PROBLEMS+=("$(described "$id") was started with --rm, so Docker deletes it and its anonymous volumes when it stops. Save its data, and stop it yourself")
            fi
            TO_STOP+=("$id")
            names+="${names:+, }${NAME_OF[$id]}"
        done
        if [ -n "$names" ]; then report_row takes-over "$entry" "$names"; fi
        if [ -n "$found" ]; then found=project; fi
        if is_recorded project "$entry" || is_recorded "${found:-absent}" "$entry"; then continue; fi
        is_first=yes TO_RECORD+=("${found:-absent}$US$entry")
        [ -n "$found" ] || say "  note: \`takes-over\` names $entry, but no Compose project or container has this name here"
    done
    if [ -n "$is_first" ]; then report_missing_data; fi
}

stop_for_good() { # ID
    local name=${NAME_OF[$1]} told
    progress stop "$name"
    say "  stop the container $name, and keep it from starting again"
    if is_wanted "$name"; then say "  rename it to $name.taken-over"; fi
    change docker update --restart=no "$1" >/dev/null || die "the restart policy of $name cannot be changed, which needs Docker 1.11. To go back: $(way_back_command)"
    waiting_for "$name to stop" '' change_quietly docker stop "$1" || die "the container $name cannot be stopped: $told. To go back: $(way_back_command)"
    ! is_wanted "$name" || change docker rename "$1" "$name.taken-over" || die "the container $name cannot be renamed. To go back: $(way_back_command)"
}

copy_anonymous() { # ID TARGET FOLDER VOLUME
    local path
    progress copy-volume "${NAME_OF[$1]}"
    say "  ${DRY:+note: the take-over will }copy the anonymous volume of ${NAME_OF[$1]} into $(place_of "$2")"
    if [ -n "$DRY" ]; then return; fi
    if [[ $2 == /* ]]; then change mkdir -p "$2"; else change docker volume create --name "$2" >/dev/null; fi || die "$2 cannot be created"
    path=$(path_of "$2") || exit 1
    # An interrupted copy has left files that the source may not have any more.
    if [ "$(copy_state "$2")" = copying ]; then change find "$path/" -mindepth 1 -delete; fi
    add_record copying "$2"
    { waiting_for 'the copy' '' change cp -a "$3/." "$path/" && change sync; } ||
        die "the data of ${NAME_OF[$1]} could not be copied. Run this again, or go back: $(way_back_command)"
    add_record copied "$2" "$4" "${NAME_OF[$1]%.taken-over}"
}

# A stopped container remembers the id of its network. So it leaves the network now, and joins the new one on the way back.
# With `index`, Docker reads the plain JSON. As a field, an absent address is not empty since Docker 29.
remove_their_network() { # NAME
    local id options
    say "  ${DRY:+note: the take-over will }remove the network $1, because a network of the topology has its addresses"
    options="--driver={{.Driver}}{{if .Internal}}$US--internal{{end}}{{if .EnableIPv6}}$US--ipv6{{end}}{{if .Attachable}}$US--attachable{{end}}"
    options+="{{range .IPAM.Config}}$US--subnet={{.Subnet}}{{with index . \"Gateway\"}}$US--gateway={{.}}{{end}}{{with index . \"IPRange\"}}$US--ip-range={{.}}{{end}}{{end}}"
    options+="{{range \$k, \$v := .Options}}$US--opt={{\$k}}={{\$v}}{{end}}{{range \$k, \$v := .Labels}}$US--label={{\$k}}={{\$v}}{{end}}"
    ask_docker network inspect -f "$options" "$1" || die "the network $1 cannot be read. To go back: $(way_back_command)"
    add_record network "$1" "$ANSWER"
    for id in $(members_of "$1"); do
        options="{{range .Aliases}}$US--alias={{.}}{{end}}{{with .IPAMConfig}}{{with index . \"IPv4Address\"}}$US--ip={{.}}{{end}}{{with index . \"IPv6Address\"}}$US--ip6={{.}}{{end}}{{end}}"
        add_record member "$1" "$id$(print_from_docker inspect -f "{{with index .NetworkSettings.Networks \"$1\"}}$options{{end}}" "$id")"
        change docker network disconnect "$1" "$id" >/dev/null 2>&1
    done
    change docker network rm "$1" >/dev/null || die "the network $1 cannot be removed. To go back: $(way_back_command)"
}

takes_over_now() { [ -n "${TO_STOP[*]-}${TO_COPY[*]-}${THEIR_NETWORKS[*]-}" ]; }

take_over() {
    local id row fields=() newest_first=()
    if ! live || [ -z "$TAKES_OVER" ]; then return; fi
    if takes_over_now; then
        progress take-over
        say "$NODE: take-over"
        report changed true
        change mkdir -p "$STATE" || cannot_write "$STATE"
        keep_folder first
        # Compose can have replaced the containers of an earlier take-over.
        # shellcheck disable=SC2016 # awk expands it
        ids="${OTHERS[*]-}" edit_records '$1 != "container" || index(ENVIRON["ids"], $2)'
    fi
    for id in ${TO_STOP[@]+"${TO_STOP[@]}"}; do
        is_recorded container "$id" || add_record container "$id" "${NAME_OF[$id]}" "${POLICY_OF[$id]}" "${RUNS[$id]}"
        newest_first=("$id" ${newest_first[@]+"${newest_first[@]}"})
    done
    # Clients have started after their servers, so they stop first.
    for id in ${newest_first[@]+"${newest_first[@]}"}; do stop_for_good "$id"; done
    for row in ${TO_COPY[@]+"${TO_COPY[@]}"}; do
        IFS=$US read -ra fields <<<"$row"
        copy_anonymous "${fields[@]}" # never empty
    done
    for row in ${THEIR_NETWORKS[@]+"${THEIR_NETWORKS[@]}"}; do remove_their_network "$row"; done
    if takes_over_now; then
        say "  note: the old containers stay, so that you can go back: $(way_back_command). Do not start or remove them with Compose, because the new containers use their volumes"
    fi
    for row in ${TO_RECORD[@]+"${TO_RECORD[@]}"}; do add_record "$row"; done
}

# --- the wait for healthy services -----------------------------------------------------------------------------------
# Owns its rounds, and the explanation of a failure.

# The seconds after which a new quorum is taken to wait for members on other nodes.
QUORUM_PATIENCE=10
# The seconds after which a service that ends again and again has failed.
CRASH_PATIENCE=12
# The members of a new quorum that wait for members on other nodes.
AWAITING=''

# Succeeds if a service has ended, and each other one has too or waits to be created or replaced.
only_crashes() { # NAME: REASON for each service that is not healthy
    local line
    for line; do
        case $line in *': it ended'* | *': it was not '* | *': it waits for its turn'*) ;; *) return 1 ;; esac
    done
    [[ $* == *': it ended'* ]]
}

# The next four functions are the steps of a round of `wait_until_healthy`, and work on its variables.

# Sets `good` to the number of healthy services, and `bad` to NAME: REASON for each one that is still awaited.
check_round() {
    local name
    bad=() good=0 AWAITING=''
    for name in $names; do
        # Checks take CPU time from the services that start. So a healthy one is checked again only at the end.
        if [ -n "${passed[$name]-}" ]; then good=$((good + 1)) && continue; fi
        WHY=${reasons[$name]-}
        if ! awaits_replacement "$name" && looked_well "$name"; then
            good=$((good + 1)) passed[$name]=$round
            if is_process "$name"; then record_applied "$name" healthy once; fi
        elif [ "$((SECONDS - begin))" -ge "$QUORUM_PATIENCE" ] && awaits_quorum "$name"; then
            AWAITING+=" $name"
        else
            note_unhealthy "$name"
        fi
    done
}

note_unhealthy() { # NAME, with its WHY
    bad+=("$1: $WHY") reasons[$1]=$WHY
    if [ "$((SECONDS - begin))" -gt "$STEADY" ] && [ -z "${announced["$1: $WHY"]-}" ]; then
        announce_wait "$1: $WHY"
        announced["$1: $WHY"]=yes
    fi
    # It gets the time that it needs, unless it crashes again.
    if is_settling "$WHY"; then
        if [ "${settling[$1]:=${WHY%%,*}}" = "${WHY%%,*}" ]; then since=$SECONDS; else patience=0; fi
    fi
}

# Succeeds if the services that passed in earlier rounds are still healthy.
are_still_well() {
    local name
    for name in "${!passed[@]}"; do
        if [ "${passed[$name]}" = "$round" ] || { WHY='' && looked_well "$name"; }; then continue; fi
        bad+=("$name: $WHY") passed[$name]='' reasons[$name]=$WHY
    done
    [ -z "${bad[*]-}" ]
}

is_worth_waiting() {
    if [ "$good" -gt "$best" ]; then best=$good since=$SECONDS; fi
    # In a new cluster or after a reboot, a service can crash until its server on another node runs. Only a deployment is easy to repeat.
    if [[ -z $HOLDER || $ACTION == maintain ]] || ! was_healthy || ! only_crashes "${bad[@]}"; then crashing=$SECONDS; fi # never empty
    if [ "$((SECONDS - crashing))" -ge "$CRASH_PATIENCE" ]; then
        echo "install.sh: a service has kept crashing for $CRASH_PATIENCE s" >&2
        return 1
    fi
    [ "$((SECONDS - since))" -lt "$patience" ]
}

# Waits for all containers. It gives up when nothing has improved for PATIENCE seconds, and earlier after crashes.
wait_until_healthy() { # CONTAINERS
    local name names bad good best=-1 since=$SECONDS begin=$SECONDS crashing=$SECONDS round patience
    local -A announced=() reasons=() passed=() settling=()
    find_servers "$@"
    names=$SERVERS patience=$PATIENCE
    if [ -n "$REPLACING" ]; then patience=$((PATIENCE + $(replacement_patience))); fi
    for ((round = 1; ; round++)); do
        look_at_replacements
        # shellcheck disable=SC2086
        if look_at $names; then
            check_round
            # A client's check can fail until it restarts, so this does not wait for a healthy node.
            restart_clients
            for name in $RESTARTED_CLIENTS; do bad+=("$name: it runs for less than $STEADY s") passed[$name]=''; done
        else
            bad=() good=0
            for name in $names; do is_process "$name" || WHY='Docker does not answer' note_unhealthy "$name"; done
        fi
        if [ -z "${bad[*]-}" ] && are_still_well; then return; fi
        is_worth_waiting || break
        if [ "$SECONDS" -le "$((begin + 1))" ]; then sleep 0.3; else sleep 1; fi
    done
    for name in "${bad[@]}"; do explain "${name%%: *}" "${name#*: }" >&2; done # never empty
    explain_blocked_connections "${bad[@]%%: *}" >&2 # never empty
    advise
}

explain() { # NAME REASON
    local unit=''
    echo "install.sh: not healthy: $1: $2"
    if is_process "$1"; then unit=$(process_setting "$ETC" "$1" unit); fi
    if [[ $2 == 'it waits for its turn in '* ]]; then unit=${2##* }; fi
    if [ -n "$unit" ]; then
        echo "  the last lines of \`journalctl -u $unit\`:"
        show_journal "$unit" -n 20
        explain_dependencies "$unit"
    else
        echo "  the last lines of \`docker logs $1\`:"
        container_log "$1" | without_secrets | sed 's/^/    /'
    fi
}

# A deployment gives its own advice.
advise() {
    if [ -n "$HOLDER" ]; then exit 1; fi
    echo "What to do:" >&2
    echo "  correct the cause, then run this again: $HERE/install.sh" >&2
    if was_healthy && ! is_kept_folder; then
        echo "  or go back to the version that was healthy last: $KEPT_INSTALLER" >&2
    fi
    if can_ask_docker && has_way_back; then echo "  or remove this installation, and start the containers that it took over: $(way_back_command)" >&2; fi
    exit 1
}

# --- the owner of data -----------------------------------------------------------------------------------------------
# Owns the changes of claims, and refuses to start a service on an old copy.
#
# A node claims a folder with a line in its records `data` or `left`. The old node of a move owns the data until it drops its claim.
# Before that, the copy is on the disk of the new node, and nothing on the old node can start the service.

# The claims come before the files, because a reboot starts the services of the installed files.
record_data() {
    local lines='' folder
    record_held_back
    forget_former_identities
    record_left_data
    if [ -e "$HERE/installer/data" ] || [ -n "$HELD" ]; then lines=$(starting_data && held_data); fi
    write_used_data "$lines"
    if [ -z "$lines" ] || ! has_copies; then return; fi
    while IFS=$TAB read -r _ folder; do record_copy "$folder"; done <<<"$lines"
}

# After a complete deployment, a copy that no service uses is only an old one.
forget_unused_data() {
    mark_copies_stale
    forget_left_data
}

# Stops the run if a service would start on a stale or a partial copy.
refuse_old_data() { # [SERVICE]: only this one
    local service folder state problems=''
    # `rancher-gen deploy` can plan a new copy, so it decides from the report.
    if ! live || ! has_copies || [ "$ACTION" = inspect ]; then return; fi
    while IFS=$TAB read -r service folder; do
        if [ "$service" != "${1-$service}" ] || is_left "$service" || is_claimed "$folder" || ! has_contents "$folder"; then continue; fi
        case $(state_of_copy "$folder") in
        stale) state='has moved to another node since' ;;
        partial) state='is an incomplete copy' ;;
        *) continue ;;
        esac
        problems+=$'\n'"  the data of $service in $(place_of "$folder") $state. To start on it anyway, add: --leave $service"
    done < <(starting_data)
    [ -z "$problems" ] || die "no service was changed, because $NODE does not have the newest data:$problems
To bring the newest data here, use \`rancher-gen deploy FILE --move SERVICE\`"
}

# Stops a hand-back whose containers would serve data that has moved away. A move can be in the cluster's record alone.
refuse_moved_data() { # the folders and volumes of the old containers, on standard input
    local folder node service moved problems=''
    moved=$(copies | cut -sf2; unfinished_moves | cut -f2)
    while IFS= read -r folder; do
        IFS=$TAB read -r node service _ < <(cluster_data | folder=$folder awk -F"$TAB" '$3 == ENVIRON["folder"]')
        if is_claimed "$folder" || is_left "${service:=$folder}"; then continue; fi
        if [ "${node:-$NODE}" = "$NODE" ] && ! has_line "$moved" "$folder"; then continue; fi
        problems+=$'\n'"  the data in $(place_of "$folder") has moved to another node. To start on the old data anyway, add: --leave $service"
    done < <(sort -u)
    [ -z "$problems" ] || die "nothing was changed, because the old containers would not have the newest data:$problems
To bring it back first, place its service on $NODE again, and use \`rancher-gen deploy FILE --move SERVICE\`"
}

# An update can stop between the old node of a service and its new one. The next update finds the data in this record.
record_left_data() {
    local service folder place
    may_have_data || return 0
    while IFS=$TAB read -r service folder; do
        # `rancher-gen deploy` knows where the data goes, and says that itself.
        if [[ $ACTION != inspect || ! -e $HERE/record.json ]] && ! is_mounted_by "$folder" "$HERE"/compose*.yaml; then
            case $folder in /* | "$ANONYMOUS") place=$folder ;; *) place="the volume $folder" ;; esac
            say "  note: the data of $service stays in $place, and no service of this node uses it now"
        fi
        add_left_data "$service" "$folder"
    done < <(leaving_data)
}

# Comes before the claims.
record_held_back() {
    local lines name service
    if ! expects_data || [ -n "$DRY" ]; then return; fi
    lines=$(waits_for_data)
    write_held_back "$lines"
    if [ -z "$lines" ]; then return; fi
    while IFS=$TAB read -r name service; do say "  note: $name does not start: $(why_held_back "$service")"; done <<<"$lines"
}

# With this claim, an update that goes back brings the data back. The old node's claim comes first for as long as it exists.
record_received() { # SERVICE FOLDER|VOLUME
    add_left_data "$1" "$2"
    record_copy "$2" complete
}

# --- services whose data has moved away ------------------------------------------------------------------------------
# Owns the decision what a fence keeps from starting, and the end of fences.

# Keeps the writers of a folder from starting, also at boot. It needs nothing from the installed units, which can be of any version.
# Compose would create a removed container again, so its unit only starts the other containers as they are.
fence() { # FOLDER|VOLUME
    local unit name writers others
    writers=$(writers_of "$1") || exit 1
    for unit in $(units_with "$1"); do write_fence "$unit" '[Unit]' "AssertPathExists=!$UNITS/$unit.d/$FENCE"; done
    find_distinct ${UNIT_OF[@]+"${UNIT_OF[@]}"}
    for unit in $DISTINCT; do
        is_mounted_by "$1" "$(compose_file_of "$unit")" || continue
        # An earlier move can have left out other containers.
        others=$(sed -n 's/^ExecStart=.* docker start//p' "$UNITS/$unit.d/$FENCE" 2>/dev/null) || others=$(defined_in container "$(compose_file_of "$unit")")
        others=$(for name in $others; do has_line "$writers" "$name" || printf ' %s' "$name"; done)
        write_fence "$unit" '[Service]' Type=oneshot RemainAfterExit=yes Restart=no ExecStartPre= ExecStart= \
            "ExecStart=-/usr/bin/env ${others:+docker start}${others:-true}" ExecReload= ExecReload=/bin/true
        unit=$(waiting_unit_of "$unit")
        if [ ! -e "$UNITS/$unit" ]; then continue; fi
        write_fence "$unit" '[Unit]' "ConditionPathExists=!$UNITS/$unit.d/$FENCE"
        attempt systemctl stop "$unit"
    done
    run systemctl daemon-reload
    # Docker starts some stopped containers at boot.
    for name in $writers; do remove_container "$name"; done
    if [ -n "$writers" ]; then change sync; fi
}

# The installed files start no service on old data any more. A held process keeps its files, and so its drop-in.
remove_fences() {
    local file unit found=''
    if ! live; then return; fi
    end_upgrades
    for file in "$UNITS"/*.d/"$FENCE"; do
        if [ ! -e "$file" ] || is_of_held "$file"; then continue; fi
        found=yes unit=${file%.d/*}
        say "  remove $file"
        # After an interruption, the next run lets systemd read its units again.
        mark_unfinished
        # A newer file restarts supervised containers.
        change touch -c "$(compose_file_of "${unit##*/}")" 2>/dev/null
        change rm -f "$file" || die "$file cannot be removed"
        change rmdir --ignore-fail-on-non-empty "${file%/*}"
    done
    if [ -z "$found" ]; then return; fi
    mark_changed
    run systemctl daemon-reload
}

# --- new folders -----------------------------------------------------------------------------------------------------
# Owns their creation and their owners.

# A starter and Compose cannot take over each other's containers, and Docker gives a new container new anonymous volumes.
announce_mode_change() {
    local name volume
    case $INSTALLED_MODE in '' | "$MODE") return ;; esac
    can_ask_docker || return 0
    for name in $STARTED; do
        case " ${CONTAINERS[*]-} " in *" $name "*) ;; *) continue ;; esac
        for volume in $(anonymous_volumes "$name"); do
            say "  note: in $MODE mode, $name starts with an empty anonymous volume. Its current data stays in the volume $volume"
        done
    done
}

# Docker would create a missing folder for root. A folder that has data keeps its owner.
create_folders() {
    local owner path name
    if [ ! -e "$HERE/installer/folders" ]; then return; fi
    while IFS=$TAB read -r owner path name; do
        if [ -e "$path" ]; then
            if [ ! -d "$path" ] || [ "$(stat -Lc %u "$path")" != 0 ] || [ "$(stat -Lc %u:%g "$path")" = "$owner" ]; then continue; fi
            if [ -n "$(find "$path/" -mindepth 1 -maxdepth 1 ! -name lost+found -print -quit)" ]; then
                say "  note: $path has data and belongs to root, so it stays as it is. If $name cannot write there: chown -R $owner $path"
                continue
            fi
        else
            run mkdir -p "$path"
        fi
        progress volumes
        run chown "$owner" "$path"
        mark_changed
    done <"$HERE/installer/folders"
}

# --- data that is gone -----------------------------------------------------------------------------------------------
# Owns the recording of identities, and refuses to start a service on an empty folder that has replaced its own.

# An empty folder never replaces a recorded one, so data stays lost until it returns or --leave gives it up.
record_identities() {
    local folder path identity lines='' without_files=''
    if ! has_used_data && ! has_left_data; then write_folders_without_files '' && write_identities '' && return; fi
    while IFS= read -r folder; do
        identity=$(recorded_identity "$folder")
        if path=$(path_if_known "$folder") && { [ -z "$identity" ] || [[ ! $(state_of_data "$folder" "$path") =~ ^(empty|unmounted)$ ]]; }; then
            identity=$(identity_of "$path")
            if [ -n "$identity" ] && is_empty "$path"; then without_files+=${without_files:+$'\n'}$folder; fi
        fi
        if [ -n "$identity" ]; then lines+=${lines:+$'\n'}$identity$TAB$folder; fi
    done < <(claimed_folders)
    # Only the guard would notice the first file.
    if [ ! -e "$ETC/guard.sh" ]; then without_files=''; fi
    write_folders_without_files "$without_files"
    write_identities "$lines"
}

# Forgets the folders on which a service begins anew: with a new claim, or with --leave.
forget_former_identities() {
    local service folder
    if ! has_identities; then return; fi
    while IFS=$TAB read -r service folder; do
        if ! is_claimed "$folder" || { is_left "$service" && is_lost "$folder"; }; then forget_identity "$folder"; fi
    done < <(starting_data)
}

refuse_lost_data() { # [SERVICE]: only this one
    local service folder problems=''
    # `rancher-gen deploy` knows whether another member has a copy, so it decides from the report.
    if ! live || ! has_identities || [ "$ACTION" = inspect ]; then return; fi
    while IFS=$TAB read -r service folder; do
        if [ "$service" != "${1-$service}" ] || is_left "$service" || ! is_lost "$folder"; then continue; fi
        problems+=$'\n'"  the data of $service in $(place_of "$folder") is gone. To start without it, add: --leave $service"
    done < <(starting_data)
    [ -z "$problems" ] || die "no service was changed, because $NODE has lost data:$problems
Mount its disk, or restore a backup there, then run this again. For a service with \`backup\`, use \`rancher-gen restore\`"
}

# --- the stop of the users of data -----------------------------------------------------------------------------------
# Owns the stop and the start of containers, processes and jobs around a copy.

control_users() { # start|stop NAMES
    local action=$1 name program told
    shift
    for name; do
        case $name in *.service) program=systemctl ;; *) program=docker ;; esac
        waiting_for "the users of the data to $action" '' change_quietly "$program" "$action" "$name" ||
            die "this failed: $action $name: $(printf %s "$told" | without_secrets)"
    done
}

# Any job can touch the folder, so all timers stop. Running jobs get a minute to end.
pause_jobs() {
    local name until=$((SECONDS + 60))
    # So can a container whose start has failed so far, and which no stop would reach.
    end_repeated_starts
    for name in $INSTALLED_JOBS; do
        unit_is_active "rancher-gen-job@$name.timer" || continue
        add_paused_job "$name"
        change systemctl stop "rancher-gen-job@$name.timer" || die "the timer of $name cannot be stopped"
    done
    for name in $INSTALLED_JOBS; do
        job_is_running "$name" || continue
        announce_wait "the job $name, for a minute at most" "$(job_remedy "$name")"
        while job_is_running "$name" && [ "$SECONDS" -lt "$until" ]; do sleep 1; done
        job_is_running "$name" || continue
        resume_jobs
        die "the job $name is still running, and could change the data. Wait for its end, or run on $NODE: systemctl stop $(job_unit "$name")"
    done
}

# After a complete copy, a job that leaves this node would only work on old data.
resume_jobs() { # [staying]
    local name
    if ! has_paused_jobs; then return; fi
    for name in $(paused_jobs); do
        if [ -z "${1-}" ] || [ -n "$(job_field "$name" 1)" ]; then change systemctl start "rancher-gen-job@$name.timer" >/dev/null 2>&1; fi
    done
    # The next installation starts or removes the other timers.
    if [ -z "${1-}" ] || ! paused_jobs | grep -qvxF -- "$FOLDER_JOBS"; then forget_paused_jobs; fi
}

# --- the owners of new named volumes ---------------------------------------------------------------------------------
# Owns their creation for a user other than root. A volume that has files keeps its owner.
#
# Docker creates a volume for root. Whenever it creates a container while the volume is empty, it copies the image's folder
# at that place into the volume, with its owner. Most images of applications have no such folder, or one of root.

# Prints UID:GID of the first writer that is not root.
writer_of_volume() { # VOLUME
    local name writer image user ids
    while IFS=$TAB read -r _ name writer _; do
        if [[ $writer != user=* ]] || ! image=$(next_image_of "$name"); then continue; fi
        user=${writer#user=}
        if [ -z "$user" ]; then user=$(print_from_docker inspect --type=image -f '{{.Config.User}}' "$image"); fi
        case ${user%%:*} in '' | 0 | root) continue ;; esac
        if ids=$(change ids_in_image "$image" "$user") && [[ $ids != 0:* ]]; then echo "$ids" && return; fi
    done < <(mounts_of_volume "$1")
    return 1
}

# Lets Docker copy the folder of each image now, and corrects the owner afterwards.
outlast_copies() { # VOLUME FOLDER UID:GID
    local name mount image
    while IFS=$TAB read -r _ name _ mount; do
        if [ -n "$(ls -A "$2")" ] || ! image=$(next_image_of "$name"); then continue; fi
        create_sample "$image" -v "$mount"
        remove_sample
        if can_write "$3" "$2"; then continue; fi
        # Docker copies nothing into a volume with an entry. Checks for empty folders ignore this name, because a new disk has it too.
        if [ -z "$(ls -A "$2")" ]; then mkdir "$2/lost+found" || return; fi
        chown -hR "$3" "$2" || return
    done < <(mounts_of_volume "$1")
}

give_volume() { # VOLUME
    local folder owner
    folder=$(path_if_known "$1") || return 0
    if [ -n "$folder" ] && [ -n "$(ls -A "$folder")" ]; then return; fi
    owner=$(mounts_of_volume "$1" | sed -n "1s/.*${TAB}owner=\([0-9:]*\)$TAB.*/\1/p")
    if [ -z "$owner" ]; then
        # A dry run creates no container, so it cannot look into an image.
        if [ -n "$DRY" ] || { [ -n "$folder" ] && [ "$(stat -c %u "$folder")" != 0 ]; }; then return; fi
        owner=$(writer_of_volume "$1") || return 0
    fi
    if [ -z "$folder" ]; then
        progress volumes
        run docker volume create --name "$1"
        if [ -n "$DRY" ] || ! folder=$(path_if_known "$1"); then return 0; fi
    fi
    if can_write "$owner" "$folder"; then return; fi
    run chown "$owner" "$folder"
    if [ -n "$DRY" ]; then mark_changed; fi
    change outlast_copies "$1" "$folder" "$owner" || die "the volume $1 cannot be given to the user $owner"
}

# A held service can still be waiting for a copy of its data, which needs an empty volume. So can a job that has not had its turn.
give_volumes() { # [CONTAINER]: only those of this one
    local volume name seen=' '
    if [ ! -e "$HERE/installer/volumes.list" ] || docker_is_stopped || ! engine_answers; then return; fi
    while IFS=$TAB read -r volume name _; do
        if [ "$name" != "${1-$name}" ] || [[ $seen == *" $volume "* ]]; then continue; fi
        if [ "$#" = 0 ] && { is_held "$name" || [ "$(job_field "$name" 3)" = once ]; }; then continue; fi
        give_volume "$volume" </dev/null
        seen+="$volume "
    done <"$HERE/installer/volumes.list"
}

# --- TLS certificates ------------------------------------------------------------------------------------------------
# Owns the checks of new ones, and their installation.

certificate_part() { # SECRET 1|2|3: the authority, the certificate or the key
    value_of_secret "$1" | cut -s -d: -f"$2" | base64 -d 2>/dev/null
}

# Prints why a certificate cannot be installed. Without OpenSSL, it checks only the form.
certificate_problem() { # NAME SECRET NAMES
    local text missing
    if [ -z "$(value_of_secret "$2")" ]; then echo "the secret $2 has no value" && return; fi
    if [[ $(certificate_part "$2" 3) != *'PRIVATE KEY'* ]]; then echo "$2 is not a value from certificates.sh" && return; fi
    command -v openssl >/dev/null || return
    text=$(certificate_part "$2" 2)
    missing=$(missing_names "$text" "$3" | paste -sd' ')
    if ! x509 -noout -checkend 0 <<<"$text" >/dev/null; then
        echo "it has expired"
    elif [ -n "$missing" ]; then
        echo "it does not cover $missing"
    fi
}

has_other_authority() { # NAME SECRET
    local text
    { [ -e "$CERTIFICATES/$1/ca.crt" ] && command -v openssl >/dev/null; } || return
    text=$(certificate_part "$2" 2)
    ! openssl verify -CAfile "$CERTIFICATES/$1/ca.crt" -untrusted <(echo "$text") <<<"$text" >/dev/null 2>&1
}

certificates_are_valid() {
    local name secret owner names link problem problems=''
    if [ ! -e "$HERE/installer/certificates.list" ]; then return; fi
    while IFS=$TAB read -r name secret owner names link; do
        if { [ -e "$link" ] || [ -L "$link" ]; } && [[ $(readlink "$link") != "$CERTIFICATES"/* ]]; then
            die "$link exists already, and nothing was changed. Move it away, or give the certificate of $name another \`folder\`"
        fi
        problem=$(certificate_problem "$name" "$secret" "$names")
        if [ -z "$problem" ] && has_other_authority "$name" "$secret"; then
            if refuses other-authority; then
                problem='running members would not trust it: it has another authority, or this clock is behind. --accept other-authority installs it anyway'
            else
                say "  note: the certificate of $name has another authority, so members do not trust each other until all have their new one"
            fi
        fi
        if [ -n "$problem" ]; then
            problems+=$'\n'"  $name: $problem"
        elif [[ $(certificate_part "$secret" 2 | x509 -noout -checkend $((30 * 86400)) 2>/dev/null) == *'will expire'* ]]; then
            say "  note: the certificate of $name expires within 30 days. Renew it with certificates.sh"
        fi
    done < <(certificate_list)
    [ -z "$problems" ] || die "these certificates cannot be used, and nothing was changed:$problems
Run \`certificates.sh FOLDER\` of the rendered tree with this cluster's folder, and pass FOLDER/certificates.yaml: with --secrets to \`rancher-gen deploy\`, or with -e @ to the playbook"
}

stage_certificate() ( # FOLDER SECRET OWNER
    umask 077
    certificate_part "$2" 1 >"$1/ca.crt.new" && certificate_part "$2" 2 >"$1/tls.crt.new" && certificate_part "$2" 3 >"$1/tls.key.new" &&
        chmod 644 "$1"/*.crt.new && chown "$3" "$1"/*.new && sync "$1"/*.new
)

write_certificate() { # NAME SECRET OWNER LINK
    local folder=$CERTIFICATES/$1 owner file
    owner=$(numeric_owner "$3") || die "the certificate of $1 needs the user or group ${3%:0}, which does not exist here"
    change rm -f "$folder/.digest"
    write_file "$folder/.link" "$4"
    change stage_certificate "$folder" "$2" "$owner" || cannot_write "$folder/tls.key"
    for file in "$folder"/*.new; do change mv -f "$file" "${file%.new}"; done
}

# The digest is written last, so that the next run finishes an interrupted one.
install_certificates() {
    local name secret owner names link folder sum
    if [ ! -e "$HERE/installer/certificates.list" ] && [ ! -d "$CERTIFICATES" ]; then return; fi
    if [ -z "$HELD$ONLY_JOB" ]; then remove_certificates "$(certificate_list | cut -f1,5)"; fi
    while IFS=$TAB read -r name secret owner names link; do
        if leaves_alone "$name"; then continue; fi
        folder=$CERTIFICATES/$name
        sum=$({ echo "$owner" && value_of_secret "$secret"; } | sha256sum)
        if [ "$sum" = "$(cat "$folder/.digest" 2>/dev/null)" ] && [ -s "${link:-$folder}/tls.key" ]; then continue; fi
        say "  put $folder"
        report_text put "$folder"
        report_text restarts "$name"
        mark_changed
        # In a dry run, the package with the owner can still be missing.
        if [ -n "$DRY" ]; then continue; fi
        write_certificate "$name" "$secret" "$owner" "$link"
        # The next steps restart the process, or start the container again.
        if [ -n "$link" ]; then
            { change mkdir -p "${link%/*}/" && change ln -sfnT "$folder" "$link"; } || cannot_write "$link"
            record_applied "$name" definition unknown
        elif docker_has container "$name"; then
            progress stop "$name"
            run docker stop "$name"
        fi
        write_file "$folder/.digest" "$sum"
    done < <(certificate_list)
}

# The removed files are copies of values in secrets.env.
remove_certificates() { # LINES with the name and the link of each certificate that stays
    local record folder link
    if ! live; then return; fi
    for record in "$CERTIFICATES"/*/.link; do
        [ -e "$record" ] || continue
        folder=${record%/*} link=$(cat "$record")
        if grep -qxF "${folder##*/}$TAB$link" <<<"$1"; then continue; fi
        if [ "$(readlink "$link")" = "$folder" ]; then change rm "$link"; fi
        change rm -r "$folder"
    done
    change rmdir "$CERTIFICATES" 2>/dev/null || true
}

# --- the installation of files ---------------------------------------------------------------------------------------
# Owns their staging, their replacement and their removal.

# A new file is written beside the old one. So a full disk changes nothing.
stage() { # SOURCE TARGET
    local owner=${OWNERS_OF["${2#"$ETC"/}"]-}
    mode_of "$2"
    { [ -d "$ROOT${2%/*}/" ] || change mkdir -p "$ROOT${2%/*}"; } && change install -m "$FILE_MODE" "$1" "$ROOT$2.rancher-gen-new" || return 1
    [ -z "$owner" ] || change chown "$(numeric_owner "$owner")" "$ROOT$2.rancher-gen-new"
}

take_away() { # TARGET
    if has_original "$1"; then restore_original "$1" && return; fi
    if [ -e "$ROOT$1" ]; then say "  remove $1"; fi
    change rm -f "$ROOT$1" "$ROOT$1.rancher-gen-new" || die "$1 cannot be removed"
}

take_away_folders() { # FOLDERS as the list has them: those that are empty now
    local folder
    printf '%s\n' "$@" | sort -r | while read -r _ folder; do
        if [ -d "$ROOT$folder" ]; then change rmdir --ignore-fail-on-non-empty "$ROOT$folder"; fi
    done
}

install_files() { # [firewall]: only the files that the firewall needs
    local line target folders=() staged=() rest=()
    progress files
    say "$NODE: files"
    keep_originals
    for line in ${PUT[@]+"${PUT[@]}"}; do
        target=${line#*"$TAB"}
        case ${1-}$target in
        "firewall$ETC/iptables/"* | firewall/etc/profile.d/* | /*) staged+=("$line") ;;
        *) rest+=("$line") ;;
        esac
    done
    read_list
    for line in ${LIST_LINES[@]+"${LIST_LINES[@]}"}; do
        if [[ $line == 'folder '* ]]; then folders+=("$line"); fi
    done
    folders+=(${FOLDERS[@]+"${FOLDERS[@]}"})
    # Old and new files are both ours until all are in place, so that an interrupted run can be repeated.
    write_list ${LIST_LINES[@]+"${LIST_LINES[@]}"} ${folders[@]+"${folders[@]}"} "${NEW[@]}" # never empty
    stage_all ${staged[@]+"${staged[@]}"}
    if [ -n "$NEW_RULES" ]; then
        # If the host restarts before the new rules are loaded, the present ones return.
        if live && [ -e "$HERE/iptables/firewall.sh" ]; then
            change bash "$HERE/iptables/firewall.sh" prepare || die "the current firewall could not be saved, and nothing was changed"
        fi
        mark_rules_unloaded
    else
        mark_unfinished
    fi
    put_staged ${staged[@]+"${staged[@]}"}
    if [ -n "${1-}" ]; then
        PUT=(${rest[@]+"${rest[@]}"}) NEW_RULES=''
        return
    fi
    for target in ${DROP[@]+"${DROP[@]}"}; do take_away "$target"; done
    if [ -n "${DROP[*]-}" ]; then read_installed; fi
    if [ -n "${DROP[*]-}${FOLDERS[*]-}$INTERRUPTED" ]; then take_away_folders ${folders[@]+"${folders[@]}"}; fi
    write_list ${folders[@]+"${folders[@]}"} "${NEW[@]}" # never empty
    forget_originals
}

stage_all() { # SOURCE<tab>TARGET of each file
    local line paths=()
    for line; do
        paths+=("$ROOT${line#*"$TAB"}.rancher-gen-new")
        stage "${line%%"$TAB"*}" "${line#*"$TAB"}" && continue
        change rm -f "${paths[@]}" # never empty
        cannot_write "$ROOT${line#*"$TAB"}"
    done
    # Otherwise a power loss can leave an empty file in place of the earlier one.
    [ "$#" = 0 ] || change sync "${paths[@]}" || cannot_write "${paths[0]%.rancher-gen-new}" # never empty
}

put_staged() { # SOURCE<tab>TARGET of each file
    local target folders=()
    for target in "${@#*"$TAB"}"; do
        say "  put $target"
        change mv -f "$ROOT$target.rancher-gen-new" "$ROOT$target" || die "$target cannot be written"
        folders+=("$ROOT${target%/*}/")
    done
    [ "$#" = 0 ] || change sync "${folders[@]}" || cannot_write "$ROOT$target" # never empty
    read_installed
}

keep_originals() {
    local target installed LIST_LINES LISTED
    if [ -z "$PROCESSES" ]; then return; fi
    read_list
    printf -v installed '%s\n' ${LISTED[@]+"${LISTED[@]}"}
    while IFS= read -r target; do
        if [ ! -e "$ROOT$target" ] || has_line "$installed" "$target" || is_original "$target"; then continue; fi
        keep_original "$target"
    done < <(process_targets)
}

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

# --- secrets of services ---------------------------------------------------------------------------------------------
# Owns the check that they have values, and the files of host processes that contain some.

# An empty value would become an empty password.
secrets_are_there() {
    local row name missing=()
    for row in ${SECRETS[@]+"${SECRETS[@]}"}; do
        name=${row#* }
        # Host processes belong to no stack.
        if [ "${row%% *}" != - ] && ! has_line "$NEEDED_STACKS" "${row%% *}"; then continue; fi
        if [ -z "${SECRET_VALUES[$name]-}" ]; then missing+=("$name") && report_text missing-secrets "$name"; fi
    done
    if [ -z "${missing[*]-}" ]; then return; fi
    echo "install.sh: $KIND of this node need secrets that have no value in $SECRETS_FILE:" >&2
    printf '  %s\n' "${missing[@]}" | sort -u >&2 # never empty
    if [ ! -e "$SECRETS_FILE" ]; then
        echo "to create the file: install -D -m 600 $HERE/secrets.env.example $SECRETS_FILE" >&2
    fi
    die "nothing was changed. Write each there as NAME=VALUE, or pass a file with the values: rancher-gen deploy --secrets FILE, or ansible-playbook -e @FILE. Then run this again"
}

fill_process_files() {
    local name path
    for name in $PROCESSES; do
        find_process_setting "$HERE" "$name" template
        if [ -z "$PROCESS_SETTING" ]; then continue; fi
        while IFS= read -r path; do
            provide_filled_files
            insert_secrets <"$HERE/processes/$name/files$path"
            { mkdir -p "$FILLED_FILES${path%/*}" && printf %s "$FILLED" >"$FILLED_FILES$path"; } || die "$FILLED_FILES cannot be written"
        done <<<"$PROCESS_SETTING"
    done
}

# --- alerts ----------------------------------------------------------------------------------------------------------
# Owns the start of the watcher, and the check of its URLs.

alert_urls_are_valid() {
    local name
    for name in $ALERT_SECRETS; do
        [[ $(value_of_secret "$name") =~ ^https?://[[:graph:]]+$ ]] ||
            die "the secret $name of \`alerts\` is not a URL, and nothing was changed. It has to start with https:// or http://, and have no spaces"
    done
}

start_alerts() {
    local unit=rancher-gen-alerts.socket
    if [ ! -d "$HERE/alerts" ]; then forget_alerts; fi
    if [ ! -e "$HERE/systemd/$unit" ]; then return; fi
    if [[ -n $INTERRUPTED || ${PUT[*]-} == *"$unit"* ]]; then control restart "$unit"; else control start "$unit"; fi
}

# --- before anything is changed -----------------------------------------------------------------------------------
# Owns the checks of the host, and the preparations that change no service.

# A unit that runs a file which was not rendered would only fail later.
units_are_whole() {
    local unit line path pattern="($ETC/[^ ]*)(.*)"
    for unit in $PLANNED_UNITS; do
        case $unit in rancher-gen-run@* | rancher-gen-job@*) continue ;; esac
        while IFS= read -r line; do
            [[ $line == Exec* ]] || continue
            while [[ $line =~ $pattern ]]; do
                path=${BASH_REMATCH[1]} line=${BASH_REMATCH[2]}
                is_planned "$path" || die "$unit runs $path, which was not rendered: render compose files and units together"
            done
        done <"$HERE/systemd/$unit"
    done
}

# Without SELinux, getsebool is missing or fails.
set_selinux_booleans() {
    local name
    command -v getsebool >/dev/null || return 0
    for name in $SELINUX_BOOLEANS; do
        if [[ $(getsebool "$name" 2>/dev/null) == *' off' ]]; then run setsebool -P "$name" on; fi
    done
}

# A packet has to pass both firewalls. The rules of ufw belong to the administrator and can be right, so this is only a note.
tell_ufw() {
    ufw_blocks || return 0
    say "  note: ufw is enabled, and blocks host processes, load balancers and containers with \`network: host\` unless it has rules for them too. The rendered docs/nodes/$NODE.md lists the ports. Once the rendered firewall is loaded, \`ufw disable\` leaves the filtering to it"
}

firewall_can_load() {
    local told line
    if ! told=$(bash "$HERE/iptables/firewall.sh" check 2>&1); then
        echo "$told" >&2
        die "the firewall could not be loaded here, and nothing was changed"
    fi
    while IFS= read -r line; do say "  note: $line"; done < <(sed -n 's/^rancher-gen firewall: //p' <<<"$told")
}

needed() {
    local program mounts_are_checked=yes
    for program in sha256sum systemctl flock; do
        command -v "$program" >/dev/null 2>&1 || die "$program is missing: install it first"
    done
    if ! live; then
        processes_can_start
        return
    fi
    secrets_are_there
    alert_urls_are_valid
    stored_passwords_can_change
    certificates_are_valid
    lego_is_usable
    files_are_there
    mesh_range_is_free
    check_mounts || mounts_are_checked=''
    kubernetes_can_start
    if lacks_kernel_modules || lacks_packages || { [ -n "$COMPOSE" ] && ! engine_answers; }; then report pull true; fi
    # With a wrong clock, apt and TLS can refuse the downloads.
    if [ -z "$DRY" ] && [ -n "${RESULT[pull]-}" ] && has_stopped_time_service; then start_time_service; fi
    install_kernel_modules
    mount_disk
    install_engine
    install_packages
    lego_has_provider
    restic_is_usable
    fetch_release
    set_selinux_booleans
    if [ -z "$mounts_are_checked$DRY" ]; then check_mounts finally; fi
    discard_cut_transfer
    provide_pinned_builds
    built_images_are_there
    # The remaining checks are slow. An installed folder has passed them, and a deployment needs them once.
    if [ "$ACTION" = inspect ] && ! changed && [ -z "${RESULT[pull]-}" ] && was_healthy; then return; fi
    if [ -n "$HOLDER" ] && [ -e "$HERE.checked" ]; then return; fi
    # The remaining checks need the packages.
    if [ -n "$DRY" ] && { lacks_packages || lacks_kernel_modules; }; then return; fi
    processes_can_start
    sysctls_exist
    if ! command -v openssl >/dev/null && grep -qs 'openssl s_client' "$HERE/installer/health.sh"; then
        die "a health check with TLS needs OpenSSL, and no service was changed. Install the package openssl, then run this again"
    fi
    # Without Docker, this is a dry run.
    if [ -n "$COMPOSE" ] && command -v docker >/dev/null 2>&1 && ! $COMPOSE version >/dev/null 2>&1; then
        die "\`$COMPOSE\` does not work here, and nothing was changed. $(compose_package)"
    fi
    # Docker's packages bring iptables.
    if [ -n "$NEW_RULES" ] && [ -e "$HERE/iptables/firewall.sh" ] && { [ -z "$DRY" ] || [ -z "$COMPOSE" ] || command -v docker >/dev/null 2>&1; }; then
        firewall_can_load
    fi
    images_are_there
    if [ -n "$HOLDER" ] && [[ -z $DRY || -z ${RESULT[pull]-} ]]; then change_lock touch "$HERE.checked"; fi
}

# Sets ABSENT_FILES to the files that units or containers need and that only a person can put there.
find_absent_files() {
    local stack path name absent=()
    for stack in $NEEDED_STACKS; do
        find_setting AssertPathExists "rancher-gen-$stack.service"
        for path in $SETTING; do
            if [ "$path" = "$SECRETS_FILE" ] && [ -s "$NEW_SECRETS" ]; then continue; fi
            if [ ! -e "$ROOT$path" ] && ! is_planned "$path"; then absent+=("$path"); fi
        done
    done
    # Docker would make a folder of that name, and the container would fail.
    if [ -e "$HERE/installer/mounted" ]; then
        while IFS=$TAB read -r path name; do
            is_wanted "$name" || continue
            if [ ! -e "$ROOT$path" ]; then
                absent+=("$path")
            elif [ -d "$ROOT$path" ] && [ -z "$(ls -A "$ROOT$path")" ]; then
                absent+=("$path (now an empty folder, which Docker made: rmdir it first)")
            fi
        done <"$HERE/installer/mounted"
    fi
    find_distinct ${absent[@]+"${absent[@]}"}
    ABSENT_FILES=$DISTINCT
}

files_are_there() {
    find_absent_files
    if [ -z "$ABSENT_FILES" ]; then return; fi
    echo "install.sh: $KIND of this node need files that are not here:" >&2
    sort <<<"$ABSENT_FILES" | prefixed '  ' >&2
    die "nothing was changed. Put them there, then run this again"
}

# --- the data disk --------------------------------------------------------------------------------------------------
# Owns the call of disk.sh.

# The disk comes before the engine, the jobs and any copied data, which can all write into its folder.
mount_disk() {
    local told line
    if [ ! -e "$HERE/disk.sh" ]; then return; fi
    told=$(bash "$HERE/disk.sh" check 2>&1) || die "${told#disk.sh: }"
    # A deployment prepares such a node in a step of its own.
    if disk_is_new; then report pull true; fi
    if [ -n "$DRY" ]; then return; fi
    if lacks_nvme_tool; then install_packages; fi
    waiting_for 'the data disk' '' change_quietly bash "$HERE/disk.sh" || die "${told#disk.sh: }"
    while IFS= read -r line; do say "  $line"; done < <(grep . <<<"$told")
}

# --- Docker, where there is none ----------------------------------------------------------------------------------
# Owns the installation of Docker and of the kernel modules that it needs.

add_apt_repository() {
    local release
    release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    if [ -n "$(apt-cache madison docker-ce)" ]; then return; fi
    say "  add the package repository $ENGINE_REPOSITORY"
    run "${APT[@]}" install ca-certificates # never empty
    change mkdir -p /etc/apt/keyrings
    waiting_for "$ENGINE_REPOSITORY" '' change download "$ENGINE_REPOSITORY/gpg" /etc/apt/keyrings/docker.asc ||
        die "$ENGINE_REPOSITORY cannot be reached, and nothing was changed. Install Docker $ENGINE and its Compose plugin, then run this again"
    write_file /etc/apt/sources.list.d/docker.list "deb [signed-by=/etc/apt/keyrings/docker.asc] $ENGINE_REPOSITORY $release stable"
    run "${APT[@]}" update # never empty
}

install_with_apt() {
    local version packages
    run "${APT[@]}" update # never empty
    version=$(apt_version docker.io)
    if [ -n "$version" ]; then
        packages=("docker.io=$version" ${ENGINE_PACKAGES[@]+"${ENGINE_PACKAGES[@]}"})
        case " ${packages[*]} " in *" docker-compose-plugin "*) add_apt_repository ;; esac
    else
        add_apt_repository
        version=$(apt_version docker-ce)
        [ -n "$version" ] || die "no package has Docker $ENGINE. Write one of these as \`engine\`: $(apt-cache madison docker-ce | sed 's/.*| *5:\([0-9.]*\).*/\1/' | tr '\n' ' ')"
        packages=("docker-ce=$version" "docker-ce-cli=$version" containerd.io docker-compose-plugin)
    fi
    run "${APT[@]}" install --no-install-recommends "${packages[@]}" # never empty
}

install_with_yum() {
    local yum=yum
    if command -v dnf >/dev/null 2>&1; then yum=dnf; fi
    say "  add the package repository $ENGINE_REPOSITORY"
    waiting_for "$ENGINE_REPOSITORY" '' change download "$ENGINE_REPOSITORY/docker-ce.repo" /etc/yum.repos.d/docker-ce.repo ||
        die "$ENGINE_REPOSITORY cannot be reached, and nothing was changed. Install Docker $ENGINE and its Compose plugin, then run this again"
    run "$yum" -y install "docker-ce-${ENGINE}[-.]*" "docker-ce-cli-${ENGINE}[-.]*" containerd.io docker-compose-plugin
}

# Without a version, dnf installs the modules of the newest kernel, which may not be the running one.
install_kernel_modules() {
    local package
    if ! lacks_kernel_modules; then return; fi
    package=$KERNEL_MODULES-$(uname -r)
    say "$NODE: the kernel has no addrtype match for iptables. Install $package"
    waiting_for dnf '' change dnf -qy install "$package" ||
        die "$package cannot be installed, and nothing was changed. Run \`dnf install kernel $KERNEL_MODULES\`, reboot, then run this again"
}

compose_package() { # what to install where only Compose is missing
    local name
    case $COMPOSE in
    */docker-compose) echo "Install docker-compose 1 as $COMPOSE" ;;
    *)
        name=$(printf '%s\n' ${ENGINE_PACKAGES[@]+"${ENGINE_PACKAGES[@]}"} docker-compose-plugin | grep -m1 compose)
        echo "Install the package $name${ENGINE_REPOSITORY:+; docker-compose-plugin is in $ENGINE_REPOSITORY}"
        ;;
    esac
}

# An engine that is there stays as it is, whatever its version.
install_engine() {
    if [ -z "$COMPOSE" ] || command -v docker >/dev/null 2>&1; then return; fi
    [ -n "$ENGINE_REPOSITORY" ] ||
        die "Docker is not installed here, and no package repository has version $ENGINE for this system. Install it and Compose, then run this again"
    progress engine
    say "$NODE: Docker is not installed here. Install version $ENGINE"
    if [ -n "$DRY" ]; then return; fi
    if command -v apt-get >/dev/null 2>&1; then install_with_apt; else install_with_yum; fi
    run systemctl enable docker
    start_engine
}

start_engine() {
    local told
    try_to_run systemctl start docker && return
    explain_unit docker.service
    die "$told"
}

# containerd reads its limits at its start, and running containers outlive it. Some units of Docker require it, and would restart too.
apply_limits_of_containerd() {
    local drop_in=containerd.service.d/rancher-gen.conf started
    [[ -e $HERE/systemd/$drop_in && (-n $INTERRUPTED || ${PUT[*]-} == *"$drop_in"*) ]] && unit_is_active containerd.service || return 0
    if [[ ${PUT[*]-} != *"$drop_in"* ]]; then
        started=$(start_time_of_unit containerd.service)
        newer "$UNITS/$drop_in" "$started" || return 0
    fi
    if [ -n "$DRY" ] && is_installed; then
        say "  note: containerd restarts for its limit of open files. The containers keep running, and get that limit at their next start"
    fi
    run systemctl restart --job-mode=ignore-dependencies containerd.service
}

# --- the firewall ----------------------------------------------------------------------------------------------------
# Owns the calls of firewall.sh that load it.

# Succeeds if rules have to be loaded: they are new, or an interrupted run did not come so far.
firewall_changes() {
    if [ -z "$WAY_BACK" ] && waits_for_confirmation; then return 0; fi
    if ! live || [ ! -e "$HERE/iptables/firewall.sh" ]; then return 1; fi
    if [ -n "$NEW_RULES" ] || ! bash "$FIREWALL" status >/dev/null 2>&1; then return 0; fi
    has_unloaded_rules
}

# The plan of a deployment shows these notes.
tell_allowed_addresses() {
    local line
    if [ ! -e "$FIREWALL" ]; then return; fi
    while IFS= read -r line; do
        if [[ $line != *' is allowed until the next deployment' ]]; then continue; fi
        say "  note: this ends \`firewall.sh allow ${line%% *}\`. That address keeps only the access that the topology gives it"
    done < <(bash "$FIREWALL" status 2>/dev/null)
}

load_firewall() {
    local words=() told
    tell_allowed_addresses
    if [ -n "$WAY_BACK" ]; then words=(--way-back "$WAY_BACK"); fi
    progress load-firewall
    say "  firewall.sh load ${words[*]-}"
    # Its message about the confirmation would leave out the containers.
    told=$(change bash "$FIREWALL" load ${words[@]+"${words[@]}"} 2>&1) || die "the firewall could not be loaded: $told"
    mark_rules_loaded
}

remind() { # [SECONDS]: until the old rules come back
    store_options
    report next '"confirm"'
    report changed true
    say "$NODE: the firewall is loaded, and nothing else has changed yet. Confirm from a new connection${1:+ within $1 s}: $HERE/install.sh --confirm"
}

# Under the installed rules, a job or a stand-in would lack its new connections and names. A deployment has opened them already.
open_for_new_containers() {
    if [ -z "$HOLDER$DRY" ] && [ -n "$NEW_RULES" ] && [ -e "$HERE/iptables/traffic.list" ]; then run bash "$HERE/iptables/firewall.sh" open; fi
}

# The name of a site leads to its present container.
follow_sites() { if has_container_names; then change bash "$ETC/iptables/traffic.sh" follow; fi; }

# A container that waits for a job still uses the names of the earlier version.
prune_names() { if [ -z "$STILL$HELD" ] && has_container_names; then change bash "$ETC/iptables/traffic.sh" prune; fi; }

# The new rules are loaded before the containers are replaced, so they block what only the old ones still try.
# A container that goes on trying is recorded again.
forget_former_connections() {
    local former=$KEPT_TRAFFIC_LIST
    if ! has_container_names || [ ! -e "$former" ] || cmp -s "$former" "$ETC/iptables/traffic.list"; then return; fi
    change bash "$ETC/iptables/traffic.sh" forget "$former"
}

# The default is for new nodes. On a running one, it would replace each container, and block connections that are not declared yet.
refuse_assumed_container_firewall() {
    if [ -z "$ASSUMES_CONTAINER_FIREWALL" ] || ! live; then return; fi
    if [ "$CONTAINER_FIREWALL_MODE" = off ]; then
        if [ -z "${CONTAINERS[*]-}" ] || [ ! -e "$ETC/iptables/traffic.list" ]; then return; fi
        die "the containers here would lose their firewall, because a pool has a Docker before 20.10. Nothing was changed. Update that \`engine\`, or write at the top of the topology file: container-firewall: off"
    fi
    if [ ! -e "$HERE/iptables/traffic.list" ] || [ -e "$ETC/iptables/traffic.list" ]; then return; fi
    # A node can have had only containers that no firewall confines, such as those in the host's network.
    case $(kept_setting CONTAINER_FIREWALL_MODE | tr -d "'") in enforce | report) return ;; esac
    if [ -z "$INSTALLED_CONTAINERS" ] && ! takes_over_now; then return; fi
    die "the containers here run without a firewall, and the topology file names no mode. Nothing was changed. Write one of these at its top:
  container-firewall: report  # replaces each container once, and lists the connections that \`enforce\` would block
  container-firewall: off     # keeps the containers as they are"
}

check_container_firewall() {
    local service entry destination lines=''
    if [ -z "$NEW_RULES" ] || [ ! -e "$HERE/iptables/traffic.list" ] || ! live; then return; fi
    if docker_uses_nftables; then
        die "\`container-firewall\` needs Docker's firewall backend iptables, and nothing was changed. Remove \"firewall-backend\" from $DAEMON and from the options of dockerd, and reboot. Or write \`container-firewall: off\` into the topology"
    fi
    if [ "$(container_firewall_of "$ETC")/$(container_firewall_of "$HERE")" != report/enforce ]; then return; fi
    while IFS=$TAB read -r _ service entry destination; do
        lines+=$'\n'"  $(describe_undeclared 'has tried to reach' "$service" "$entry" "$destination")"
    done < <(undeclared_connections "$HERE")
    if [ -n "$lines" ] && refuses undeclared-traffic; then
        die "nothing was changed, because \`container-firewall: enforce\` would block connections that containers have tried:$lines"$'\n'"To block them: --accept undeclared-traffic"
    fi
}

# --- the mesh --------------------------------------------------------------------------------------------------------
# Owns the calls of mesh.sh that change the tunnel, and the checks before them.

# The topology knows only the networks that it names.
mesh_range_is_free() {
    local route range
    if ! wants_mesh || { find_joined_address && [ "$JOINED_ADDRESS" = "$ADDRESSES" ]; }; then return; fi
    range=$(sed -n "s/^RANGE=['\"]*\([0-9./]*\).*/\1/p" "$HERE/mesh/mesh.conf")
    ask_network ip -4 route show type unicast root "$range"
    if route=$(printf %s "$ANSWER" | grep -vm1 ' dev rgen-mesh '); then
        die "this host already has a route to ${route%% *}, inside the range of the mesh, and nothing was changed. Write a free range: \`mesh: {kind: wireguard, cidr: RANGE}\`"
    fi
}

# The services listen on the address in the tunnel.
require_mesh() {
    if ! wants_mesh || ! live || [ -n "$DRY" ] || ! lacks_address "$ADDRESSES"; then return; fi
    die "the tunnel to the other nodes is not up, and no service was changed. Run \`$(operator_command deploy)\`, or exchange the keys with $HERE/mesh/mesh.sh"
}

leave_mesh() {
    local told
    if ! live || ! has_mesh; then return; fi
    say "  mesh.sh remove"
    change_quietly installed_mesh remove || die "${told##*mesh.sh: }"
}

mesh_action() { # key|join|await=NAMES|revert|leave
    local told words
    IFS='=,' read -ra words <<<"$1"
    case $1 in
    leave) leave_mesh && return ;;
    key | join | await=* | revert) wants_mesh || die "the topology of this folder has no \`mesh\`" ;;
    *) usage ;;
    esac
    waiting_for 'the tunnel to the other nodes' '' change_quietly bash "$HERE/mesh/mesh.sh" "${words[@]}" || die "${told##*mesh.sh: }" # never empty
    if [ "$1" = key ]; then report_string mesh-key "${told##* }"; fi
    if [[ $1/$told == revert/*reverted ]]; then report changed true; fi
}

# --- read-only mounts ------------------------------------------------------------------------------------------------
# Owns the check that their sources exist. Docker would create an empty folder, and the service would look healthy.

# Prints the paths that the services and the certificates of this folder create.
written_paths() {
    local row kind source
    for row in "${MOUNTS[@]}"; do # never empty
        IFS=: read -r _ _ kind source <<<"$row"
        if [ "$kind" != read-only ]; then echo "$source"; fi
    done
    cut -f2 "$HERE/installer/data" 2>/dev/null
    certificate_list | cut -f5
}

will_be_created() { # PATH
    local path
    case ${1#/var}/ in
    /run/docker* | /run/containerd/* | /lib/docker/*) return 0 ;;
    # systemd creates the folders for sockets and logs when a unit starts.
    /run/* | /log/*) if [ -n "$PROCESSES" ]; then return 0; fi ;;
    esac
    if is_planned "$1" || [[ "${NEW[*]-}" == *"  $1/"* ]]; then return 0; fi
    while IFS= read -r path; do
        if [[ $path == /* && ($path/ == "$1"/* || $1 == "$path"/*) ]]; then return 0; fi
    done < <(written_paths)
    return 1
}

# Sets `missing` of the caller to a sentence for each.
find_missing_mounts() {
    local row name kind source
    missing=''
    for row in ${MOUNTS[@]+"${MOUNTS[@]}"}; do
        IFS=: read -r name _ kind source <<<"$row"
        if [[ $kind != read-only || $source != /* || -e $source ]] || ! is_wanted "$name" || will_be_created "$source"; then continue; fi
        missing+=${missing:+$'\n'}"$name mounts $source read-only, but it does not exist"
    done
}

# Fails if it is too early to tell, because a package or the data disk can still bring a folder.
check_mounts() { # [finally]
    local missing line
    find_missing_mounts
    if [ -z "$missing" ]; then return; fi
    if [ -z "${1-}" ] && { { [ -n "$PROCESSES" ] && lacks_packages; } || disk_is_new; }; then return 1; fi
    if refuses missing-mount; then
        die "no service was changed, because files are missing on $NODE:
  ${missing//$'\n'/$'\n'  }
Put them there, or list them under \`files\` of the service. To start with an empty folder, add --accept missing-mount"
    fi
    while IFS= read -r line; do say "  note: $line, so Docker creates an empty folder"; done <<<"$missing"
}

# --- packages of host processes -------------------------------------------------------------------------------------
# Owns their installation, during which no service of a package may start.

POLICY=/usr/sbin/policy-rc.d
NO_CLUSTER=/etc/postgresql-common/createcluster.d/rancher-gen.conf
HAS_ALL_PACKAGES=''

# Sets MISSING_PACKAGES, and fails if there are none.
lacks_packages() {
    local name names='' installed='' missing=()
    # Listing all packages is slow, and a deployment needs it once.
    if [ -n "$HAS_ALL_PACKAGES" ] || [[ -n $HOLDER && -e $HERE.checked ]]; then return 1; fi
    for name in $PROCESSES; do names+=$'\n'$(process_setting "$HERE" "$name" package); done
    if [ -n "${names//$'\n'/}" ]; then
        if command -v dpkg-query >/dev/null 2>&1; then
            installed=-$(dpkg-query -W -f '${db:Status-Status} ${Package} ${Provides} \n' | grep '^installed ' | tr , ' ')
        fi
        for name in $(echo "$names" | sort -u); do has_package "$name" "$installed" || missing+=("$name"); done
    fi
    # A minimal system of the Red Hat family has no tar, which copies of data need too.
    if wants_kubernetes || command -v dnf >/dev/null 2>&1; then command -v tar >/dev/null 2>&1 || missing+=(tar); fi
    if { wants_kubernetes && [ -z "$K8S_AIR_GAP" ]; } || [ -n "$ALERT_SECRETS" ]; then command -v curl >/dev/null 2>&1 || missing+=(curl ca-certificates); fi
    if wants_mesh; then
        command -v wg >/dev/null 2>&1 || missing+=(wireguard-tools)
        if lacks_wireguard; then missing+=(wireguard-go); fi
    fi
    if wants_automatic_updates && ! command -v unattended-upgrade >/dev/null 2>&1; then missing+=(unattended-upgrades); fi
    if lacks_time_service; then missing+=("$(package_for systemd-timesyncd chrony)"); fi
    # restic starts ssh, which newer packages of sshd do not bring.
    if ! command -v ssh >/dev/null 2>&1 && grep -qs '^REPOSITORY=.\?sftp:' "$HERE"/backups/*/backup.conf; then
        missing+=("$(package_for openssh-client openssh-clients)")
    fi
    if lacks_nvme_tool; then missing+=(nvme-cli); fi
    # On other nodes, the packages of the engine bring iptables.
    if [ -e "$HERE/iptables/firewall.sh" ] && { ! has_engine || [ -n "$PROCESSES" ]; }; then
        command -v iptables >/dev/null 2>&1 || missing+=(iptables)
        [ -z "$SETS" ] || command -v ipset >/dev/null 2>&1 || missing+=(ipset)
    fi
    if [ -e "$HERE/iptables/traffic.list" ] && [[ " ${missing[*]-} " != *' ipset '* ]]; then command -v ipset >/dev/null 2>&1 || missing+=(ipset); fi
    MISSING_PACKAGES=${missing[*]-}
    if [ -z "$MISSING_PACKAGES" ]; then HAS_ALL_PACKAGES=yes && return 1; fi
}

# Debian's packages start their services at once. etcd would store a cluster of one, and ignore the members that come later.
# Sources: /usr/share/doc/init-system-helpers/README.policy-rc.d.gz; pg_createcluster(1), `create_main_cluster`.
forbid_starts() {
    if [ -e "$POLICY" ] || [ -L "$POLICY" ]; then mv "$POLICY" "$POLICY.before-rancher-gen" || return; fi
    # It affects only this run, so it does no harm if a power loss leaves it behind.
    printf '%s\n' '#!/bin/sh' "[ -z \"\$RANCHER_GEN_INSTALLS\" ] || exit 101" \
        "[ ! -x $POLICY.before-rancher-gen ] || exec $POLICY.before-rancher-gen \"\$@\"" >"$POLICY.rancher-gen-new" &&
        chmod 755 "$POLICY.rancher-gen-new" && mv "$POLICY.rancher-gen-new" "$POLICY" || return
    # The package's own unit runs the cluster `main`.
    if grep -qs "^unit${TAB}postgresql[@.]" "$HERE"/processes/*/settings; then return; fi
    mkdir -p "${NO_CLUSTER%/*}" && echo 'create_main_cluster = false' >"$NO_CLUSTER"
}

# Also cleans up after an interrupted run.
finish_packages() {
    local unit
    if ! is_installing_packages; then return; fi
    if grep -qs RANCHER_GEN_INSTALLS "$POLICY"; then change rm -f "$POLICY"; fi
    change mv "$POLICY.before-rancher-gen" "$POLICY" 2>/dev/null
    change rm -f "$NO_CLUSTER"
    change rmdir "${NO_CLUSTER%/*}" "${NO_CLUSTER%/*/*}" 2>/dev/null
    # The next boot would start them with the settings of their packages.
    if [ "${1-}" = now ]; then
        for unit in $(newly_enabled_services); do attempt systemctl disable "$unit"; done
    fi
    forget_enabled_services
}

fetch_packages() { # NAMES
    if command -v apt-get >/dev/null 2>&1; then
        forbid_starts || return
        export RANCHER_GEN_INSTALLS=yes
        # One repository that is down need not stop the installation.
        "${APT[@]}" update # never empty
        # An interrupted run leaves packages unconfigured.
        DEBIAN_FRONTEND=noninteractive dpkg --force-confold --configure -a
        # Only our settings turn it on. Otherwise it would go on without them, and update the databases too.
        if [[ " $* " == *' unattended-upgrades '* ]]; then
            debconf-set-selections <<<'unattended-upgrades unattended-upgrades/enable_auto_updates boolean false' || return
        fi
        # Ubuntu's needrestart would restart other services.
        NEEDRESTART_SUSPEND=yes "${APT[@]}" install --no-install-recommends --no-remove -o Dpkg::Options::=--force-confold "$@" # never empty
    else
        "$(command -v dnf || echo yum)" -y install "$@"
    fi
}

# restic 0.11 passes the check of a damaged backup. An installed node only gets a note, so that it can still be repaired.
restic_is_usable() {
    local version text
    if [ ! -d "$HERE/backups" ] || { [ -d "$ETC/backups" ] && [ "$ACTION" != inspect ]; }; then return; fi
    read -r _ version _ < <(restic version 2>/dev/null) && [[ $version =~ ^0\.([0-9]|1[0-3])\. ]] || return 0
    text="backups need restic 0.14 or later, and this is $version. Put a newer one from github.com/restic/restic/releases into /usr/local/bin"
    if [ -d "$ETC/backups" ]; then say "  note: $text"; else die "$text"; fi
}

# Packages that are there stay as they are, whatever their version.
install_packages() { # [PACKAGE]: only this one
    local names target told failed='' absent=()
    finish_packages
    lacks_packages || return 0
    names=${1-$MISSING_PACKAGES}
    progress packages
    say "$NODE: install packages, without starting them: $names"
    if [ -n "$DRY" ]; then return; fi
    command -v apt-get dnf yum >/dev/null 2>&1 ||
        die "this host has neither apt nor dnf. Install the packages yourself and remove them from \`packages\`"
    while IFS= read -r target; do [ -e "$target" ] || absent+=("$target"); done < <(process_targets)
    record_enabled_services
    # shellcheck disable=SC2086 # names of packages
    waiting_for 'the package manager, which first waits for any other run of it' '' change_quietly fetch_packages $names </dev/null || failed=yes
    finish_packages now
    # The package manager does not know the files that a package's scripts write.
    for target in ${absent[@]+"${absent[@]}"}; do keep_original "$target"; done
    if [ -n "$failed" ]; then
        printf '%s\n' "$told" | tail -n 12 | sed 's/^/    /' >&2
        if [[ " $names " == *' restic '* ]] && ! command -v apt-get >/dev/null 2>&1; then
            echo "    The Red Hat family has restic in EPEL. On Rocky Linux and AlmaLinux: dnf install epel-release" >&2
        fi
        if [[ " $names " == *' unattended-upgrades '* ]]; then
            echo "    For a node without automatic updates: systemctl mask apt-daily-upgrade.timer" >&2
        fi
        die "the packages cannot be installed, and no service was changed. Check their names, and whether this host reaches its package repositories"
    fi
    change systemctl daemon-reload
    # It keeps its list of time services until it ends, and starts again on demand.
    if [[ " $names " =~ \ (systemd-timesyncd|chrony)\  ]]; then change systemctl stop systemd-timedated.service; fi
    plan
}

# --- ports that other programs hold ----------------------------------------------------------------------------------
# Owns the comparison of the ports that services need with the open sockets of this host.
#
# ports.list has a line for each: the container or process, the protocol, the first and the last port, and the address.
# The address is `all` for every one, and `unknown` if the service's own settings choose it.

is_running_here() { # CONTAINER or PROCESS
    local id
    if is_process "$1"; then
        find_process_setting "$ETC" "$1" unit
        unit_is_active "$PROCESS_SETTING"
        return
    fi
    for id in ${OWN[@]+"${OWN[@]}"}; do
        if [ "${NAME_OF[$id]}/${RUNS[$id]}" = "$1/true" ]; then return 0; fi
    done
    return 1
}

# Sets `claims` of the caller to the lines of ports.list whose ports their services do not have yet.
find_new_port_claims() {
    local line name
    claims=''
    while IFS= read -r line; do
        name=${line%% *}
        if [[ " $PROCESSES " != *" $name "* ]] && ! has_line "$STARTED_CONTAINERS" "$name"; then continue; fi
        # A helper of a running service can hold its port.
        if is_kept_port "$line" && is_running_here "$name"; then continue; fi
        claims+=${claims:+$'\n'}$line
    done <"$HERE/installer/ports.list"
}

addresses_collide() { # OURS THEIRS
    case $1 in
    all) true ;;
    # A resolver on 127.0.0.53 leaves room for a server on the node's address.
    unknown) [[ $2 == all || $2 == 127.0.0.1 || " $ADDRESSES " == *" $2 "* ]] ;;
    *) [[ $2 == all || $2 == "$1" ]] ;;
    esac
}

describe_rival() { # ID
    if is_rival "$1"; then echo "$(described "$1") has it. To replace it, write \`takes-over: [$(entry_of "$1")]\` in the pool of $NODE"; fi
}

# Prints who holds a socket, and the remedy. It prints nothing if the socket is ours, or if this installation replaces its holder.
describe_holder() { # CLAIMANT PROTOCOL PORT PID|'' PROGRAM
    local groups id unit claimant_unit
    claimant_unit=$(process_setting "$HERE" "$1" unit)
    if [ -z "$4" ]; then
        # The unit of WireGuard or NFS asks the kernel to listen.
        if [ -z "$claimant_unit" ] || ! unit_is_active "$claimant_unit"; then echo 'the kernel has it. Choose another port'; fi
        return
    fi
    if [ "$4" = 1 ]; then
        if [ -n "$claimant_unit" ] && [[ $(property "$claimant_unit" TriggeredBy) == *.socket* ]]; then return; fi
        echo "systemd has it for a socket unit, which \`systemctl list-sockets\` names. Disable that unit, or choose another port"
        return
    fi
    if [[ $5 == docker* ]] && id=$(container_with_port "$2" "$3"); then
        # `find_conflicts` has judged this for a container that does not run yet.
        if [ -n "$claimant_unit" ] || is_running_here "$1"; then describe_rival "$id"; fi
        return
    fi
    # If Docker does not answer, the container can be ours.
    if [[ $5 == docker-proxy && -z ${NAME_OF[*]-} ]]; then return; fi
    groups=$(control_groups_of "$4")
    if [[ $groups =~ [0-9a-f]{64} ]] && [ -n "${NAME_OF[${BASH_REMATCH[0]}]-}" ]; then
        describe_rival "${BASH_REMATCH[0]}"
    elif [[ $groups =~ /system\.slice/([^/]*\.slice/)?([^/[:space:]]*\.service) ]]; then
        unit=${BASH_REMATCH[2]}
        is_unit_of_process "$unit" || echo "$5 (process $4 of $unit) has it. Choose another port, or disable that unit and stop it: systemctl stop $unit"
    else
        echo "$5 (process $4) has it. Choose another port, or stop that program"
    fi
}

port_conflicts() { # CLAIMS
    local sockets name protocol first last address their_address port process program holder
    sockets=$(open_sockets)
    while read -r name protocol first last address; do
        while read -r _ their_address port process program; do
            addresses_collide "$address" "$their_address" || continue
            holder=$(describe_holder "$name" "$protocol" "$port" "$process" "$program")
            if [ -n "$holder" ]; then echo "$name needs the port $port/$protocol, but $holder"; fi
        done < <(awk -v protocol="$protocol" -v first="$first" -v last="$last" '$1 == protocol && $3 >= first && $3 <= last' <<<"$sockets")
    done <<<"$1" | awk '!seen[$0]++'
}

# Comes after `check_neighbours`, which has read the containers of a node that needs Docker.
check_ports() {
    local claims conflicts line
    if ! live || [ ! -e "$HERE/installer/ports.list" ]; then return; fi
    find_new_port_claims
    if [ -z "$claims" ]; then return; fi
    if [ -z "$COMPOSE" ] && command -v docker >/dev/null 2>&1 && ! docker_is_stopped; then read_containers; fi
    conflicts=$(port_conflicts "$claims")
    if [ -z "$conflicts" ]; then return; fi
    if refuses port-in-use; then
        die "no service was changed, because ports are in use on $NODE:
  ${conflicts//$'\n'/$'\n'  }
If both programs can have the port, for example on different addresses, add --accept port-in-use"
    fi
    while IFS= read -r line; do say "  note: ${line%%. *}"; done <<<"$conflicts"
}

# --- kernel parameters ----------------------------------------------------------------------------------------------
# Owns the values of the running kernel.

# systemd skips an unknown name at boot without an error.
sysctls_exist() {
    local name
    for name in ${SYSCTLS[@]+"${SYSCTLS[@]%% *}"}; do
        [ -e "/proc/sys/${name//.//}" ] ||
            die "this kernel has no parameter $name, and no service was changed. Correct \`sysctls\`, or load its module, also in /etc/modules-load.d"
    done
}

has_sysctl() { # NAME VALUE
    [ "$(tr -s '\t' ' ' <"/proc/sys/${1//.//}")" = "$(tr -s ' ' <<<"$2")" ]
}

# systemd's own program reads all files in their order, so the node gets the value that it has after the next boot.
set_sysctls() {
    local row name value
    for row in ${SYSCTLS[@]+"${SYSCTLS[@]}"}; do
        read -r name value <<<"$row"
        if has_sysctl "$name" "$value"; then continue; fi
        run /lib/systemd/systemd-sysctl "--prefix=/${name//.//}"
        if [ -n "$DRY" ] || has_sysctl "$name" "$value"; then
            mark_changed
        else
            say "  note: $name is $(cat "/proc/sys/${name//.//}"), and not $value. A later file can set it: grep -rF $name /etc/sysctl.conf /etc/sysctl.d"
        fi
    done
}

# --- units -----------------------------------------------------------------------------------------------------------
# Owns the links that enable units, their start and their removal.

# Stops a unit and its containers, and disables it.
retire() { # UNIT
    local project
    # The engine would stop with its firewall or its disk.
    if live && [ "$1" != rancher-gen-firewall.service ] && [ "$1" != rancher-gen-disk.service ]; then
        progress stop-services
        attempt systemctl stop "$1"
        reset_failed_units "$1"
        project=$(sed -n 's/^ExecStop.* -p \([^ ]*\) .* stop$/\1/p' "$UNITS/$1" 2>/dev/null)
        if [ -n "$project" ]; then remove_containers "$project"; fi
    fi
    if can_be_enabled "$1"; then attempt "${SYSTEMCTL[@]}" disable "$1"; fi
}

# Enables or disables a unit, and mentions it if that changes something. `read_links` has to follow.
HAS_NEW_LINKS=''

set_enabled() { # enable|disable UNIT
    local told
    if [ -z "$DRY" ]; then
        told=$(change "${SYSTEMCTL[@]}" "$1" "$2" --no-reload 2>&1) || die "this failed: systemctl $1 $2: $told"
        if [ -z "$told" ]; then return; fi
        HAS_NEW_LINKS=yes
    fi
    say "  systemctl $1 $2"
}

# systemd reads all its units again, so this happens once for all links.
read_links() {
    if live && [ -n "$HAS_NEW_LINKS" ]; then change systemctl daemon-reload || die "this failed: systemctl daemon-reload"; fi
    HAS_NEW_LINKS=''
}

enable_units() {
    local unit action state
    for unit in $PLANNED_UNITS; do
        if ! can_be_enabled "$unit"; then continue; fi
        case $unit in
        "rancher-gen-$MODE.target") action=enable ;;
        *.target) action=disable ;;
        *) action=enable ;;
        esac
        # A deployment touches only the links that change.
        if ! reloads_units; then
            if unit_is_enabled "$unit"; then state=enable; else state=disable; fi
            if [ "$state" = "$action" ]; then continue; fi
        fi
        set_enabled "$action" "$unit"
    done
    read_links
    read_installed
}

control() { # ACTION UNIT: ends when systemd has done it
    progress services
    if [ "$1" != start ]; then
        # Without new files, a reload mostly changes nothing.
        if [ -z "$STILL" ]; then say "  systemctl $1 $2"; fi
    elif [ "$ACTION" != inspect ] && ! unit_is_active "$2"; then
        say "  systemctl $1 $2"
    # A target that is active starts those of its units that are not.
    elif [[ $2 != *.target ]]; then
        return 0
    fi
    if [ -n "$DRY" ]; then return 0; fi
    waiting_for "\`systemctl $1 $2\`, in which services stop and start" '' change systemctl "$1" "$2" && return
    # Somebody restarts the unit at the same time: then that is what to wait for.
    if unit_has_state "$2" 'activating|deactivating|reloading'; then
        announce_wait "$2, which is being restarted by somebody else"
        change systemctl start "$2" && return
    fi
    unit_failed "$2"
}

# Ends the units that repeat a failed start of containers.
end_repeated_starts() {
    local path
    for path in "$UNITS"/rancher-gen-retry@*.service; do
        if [ -e "$path" ] && unit_is_active "${path##*/}"; then run systemctl stop "${path##*/}"; fi
    done
}

unit_failed() { # UNIT
    # The person who reads this error decides what runs next, which can be the containers from before a take-over.
    end_repeated_starts
    explain_unit "$1"
    advise
}

# --- automatic updates and the time service --------------------------------------------------------------------------
# Owns their start. Their packages are installed by now, except in a dry run.

start_automatic_updates() {
    local unit
    wants_automatic_updates || return 0
    # The service delays a shutdown until a running update has ended.
    for unit in apt-daily.timer apt-daily-upgrade.timer unattended-upgrades.service; do
        if unit_is_masked "$unit" || { unit_is_enabled "$unit" && unit_is_active "$unit"; }; then continue; fi
        mark_changed
        run systemctl enable "$unit"
        run systemctl start "$unit"
    done
}

start_time_service() {
    local told
    lacks_time_service || has_stopped_time_service || return 0
    mark_changed
    try_to_run timedatectl set-ntp true || say "  note: the clock is not synchronised, because $told"
}

# --- images that come and go -----------------------------------------------------------------------------------------
# Owns the pulls, the tags that keep a build when its own tag moves, and the removal of old images.

cannot_pull() { # IMAGE
    fail_transfer "the image $1 cannot be pulled, and no service was changed. Check its name, and whether this host reaches the registry and may read there"
}

# An image that cannot be had is found out while the old containers still run.
images_are_there() {
    local row image images=() absent=()
    # A stopped engine starts with the containers, and pulls their images then.
    if ! engine_answers; then return; fi
    for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
        if find_image "${row##* }"; then continue; fi
        if has_line "$NEEDED_STACKS" "${row%% *}" && [[ " ${images[*]-} " != *" ${row##* } "* ]]; then images+=("${row##* }"); fi
    done
    if [ -n "${images[*]-}" ] && ! docker_has image "${images[@]}"; then # never empty
        for image in "${images[@]}"; do # never empty
            docker_has image "$image" || absent+=("$image")
        done
    fi
    if [ -n "${absent[*]-}" ]; then begin_transfer "${absent[@]}"; fi # never empty
    pull_private_images
    for image in ${absent[@]+"${absent[@]}"}; do
        if docker_has image "$image"; then continue; fi
        progress pull "$image"
        say "  docker pull $image"
        report pull true
        waiting_for "the image $image" '' change pull_image "$image" || cannot_pull "$image"
    done
    if [ -z "${absent[*]-}" ]; then return; fi
    end_transfer "${absent[@]}" # never empty
    add_pulled_images "${absent[@]}" # never empty
}

# Pulls a tag or a digest with the login and the platform of an image of this folder.
pull_like() { # IMAGE REFERENCE
    local row told
    for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
        if [ "${row##* }" != "$1" ] || [ ! -e "$HERE/prepare.${row%% *}.sh" ]; then continue; fi
        told=$(prepare_images "${row%% *}" "$1" "$2") || return
        # The script prints nothing for an image that needs neither.
        if [ -n "$told" ]; then return; fi
    done
    pull_image "$2"
}

keep_build() { # IMAGE ID
    local tag IMAGE_ID
    find_repository "$1"
    tag=$REPOSITORY_NAME:rancher-gen-${BUILD_OF[$2]}
    add_kept_tag "$tag"
    if ! find_image "$tag" || [ "$IMAGE_ID" != "$2" ]; then add_tag "$2" "$tag"; fi
}

# A job has no container between its runs, so its tag counts.
keep_running_builds() {
    local name
    if [ -n "$DRY" ] || ! { knows_running_builds || look_at_builds; }; then return 0; fi
    for name in $INSTALLED_JOBS; do
        name=$(image_of_job "$name")
        if find_image "$name"; then keep_build "$name" "$IMAGE_ID"; fi
    done
    for name in $PRESENT_CONTAINERS; do
        if find_image_of "$name"; then keep_build "${FACT[image]}" "$IMAGE_ID"; fi
    done
}

has_other_kept_build() { # BUILDS
    local tag
    has_kept_tags || return
    for tag in $(kept_tags); do [[ " $1 " == *" ${tag##*-} "* ]] || return 0; done
    return 1
}

# Docker removes an image with its last tag. The builds of containers always stay.
drop_builds() { # BUILDS that stay
    local name tag told staying=" $1 " kept=()
    if ! has_other_kept_build "$1" || ! { knows_running_builds || look_at_builds; } || ! engine_answers; then return 0; fi
    for name in $PRESENT_CONTAINERS; do
        if find_image_of "$name"; then staying+="${BUILD_OF[$IMAGE_ID]} "; fi
    done
    while read -r tag; do
        find_image "$tag" || continue
        if [[ $staying == *" ${tag##*-} "* ]]; then
            kept+=("$tag")
        elif ! change_quietly docker rmi "$tag"; then
            stop_if_unreached "$told"
            kept+=("$tag")
        elif [[ $told == *Deleted:* ]]; then
            name=${tag##*-}
            report_text removed-images "${tag%:*} (build ${name:0:12})"
        fi
    done < <(kept_tags)
    write_kept_tags ${kept[@]+"${kept[@]}"}
}

# Only images that this script has pulled are removed, and Docker keeps those that a container uses.
remove_old_images() { # NAMES of the images that stay
    local image kept=()
    if ! has_pulled_images; then return; fi
    while read -r image; do
        if [[ " $1 " != *" $image "* ]] && [ -z "$DRY" ] && change docker rmi "$image" >/dev/null 2>&1; then
            report_text removed-images "$image"
        elif [[ " $1 " == *" $image "* ]] || docker_has image "$image"; then
            kept+=("$image")
        fi
    done < <(pulled_images | sort -u)
    write_pulled_images ${kept[@]+"${kept[@]}"}
}

prepare_images() { run_with_secrets bash "$HERE/prepare.$1.sh" --pull "${2-}" "${3-}"; } # STACK [IMAGE REFERENCE]

pull_private_images() {
    local stack
    for stack in $NEEDED_STACKS; do
        if [ ! -e "$HERE/prepare.$stack.sh" ]; then continue; fi
        waiting_for 'images from private registries' '' change prepare_images "$stack" || fail_transfer "an image cannot be pulled, and no service was changed"
    done
}

# A registry can have anything under the name of such an image, so the name is never pulled.
built_images_are_there() {
    local row image IMAGE_ID
    if [ -z "$BUILT" ] || ! engine_answers; then return 0; fi
    for row in "${CONTAINERS[@]}"; do # never empty
        image=${row##* }
        if [[ " $BUILT " != *" $image "* ]] || ! has_line "$NEEDED_STACKS" "${row%% *}"; then continue; fi
        if find_image "$image" || docker_has image "$image"; then continue; fi
        [ "$ACTION" = inspect ] ||
            die "$NODE lacks the image $image, which is built from source, and no service was changed. Run \`rancher-gen deploy\`, or bring the image here with \`docker save\` and \`docker load\`"
        report pull true
        report changed true
    done
}

# It needs the builds that `keep_running_builds` has read.
record_running_builds() {
    local name lines=''
    for name in $PRESENT_CONTAINERS; do
        if find_image_of "$name"; then lines+=${lines:+$'\n'}"$name $IMAGE_ID ${BUILD_OF[$IMAGE_ID]}"; fi
    done
    write_running_builds "$lines"
}

# --- the builds that a deployment has chosen -------------------------------------------------------------------------
# Owns the move of each tag to its build. Compose then replaces the containers that have another image.

# The containers that this run replaces because of their build.
REBUILT=''
# The id and the tag that a job has moved away from running containers.
BORROWED_TAG=()

pull_build() { # IMAGE BUILD REGISTRY_DIGEST|'': sets IMAGE_ID
    local problem="$NODE does not have the build ${2:0:12} of $1, and no service was changed"
    local remedy="If another machine has it, copy it with \`docker save\` and \`docker load\`. Otherwise deploy another version, or the current build of the tag with --pull"
    [ -n "$3" ] || die "$problem. No registry is known to have that build. $remedy"
    progress pull "$3"
    say "  docker pull $3"
    begin_transfer "$3"
    waiting_for "the image $1" '' change pull_like "$1" "$3" || fail_transfer "$problem. $3 cannot be pulled. $remedy"
    end_transfer "$3"
    read_images "$3"
    # With our tag, a wrong build is removed later too.
    if find_image "$3"; then keep_build "$1" "$IMAGE_ID"; fi
    find_build "$2" || die "$problem. $3 is another build here, for example because of another processor"
}

# Gets the builds while the old containers still run. It creates missing tags, so that nothing pulls them, and moves none.
provide_pinned_builds() {
    local row image build source id
    if ! has_pins || [ -z "$COMPOSE" ] || [ -n "$DRY" ]; then return; fi
    engine_answers || start_engine
    keep_running_builds
    find_pinned_containers
    for row in ${PINNED[@]+"${PINNED[@]}"}; do
        read -r _ _ image build source <<<"$row"
        find_pinned "$image" "$build" || pull_build "$image" "$build" "$source" </dev/null
        id=$IMAGE_ID
        keep_build "$image" "$id"
        if find_image "$image"; then continue; fi
        add_pulled_images "$image"
        add_tag "$id" "$image"
    done
}

point_tag() { # IMAGE BUILD
    local id
    find_pinned "$1" "$2" || return 0
    id=$IMAGE_ID
    if find_image "$1" && [ "$IMAGE_ID" = "$id" ]; then return; fi
    if [ -n "$IMAGE_ID" ] && [ "${BUILD_OF[$IMAGE_ID]}" != "$2" ]; then
        keep_build "$1" "$IMAGE_ID"
        say "  point $1 at the build ${2:0:12}"
        mark_changed
    fi
    add_tag "$id" "$1"
}

use_pinned_builds() {
    local row stack name image build
    if [ -n "$DRY" ]; then return; fi
    find_pinned_containers
    for row in ${PINNED[@]+"${PINNED[@]}"}; do
        read -r stack name image build _ <<<"$row"
        if is_held "$name"; then continue; fi
        point_tag "$image" "$build"
        if [[ $stack == job@* ]]; then forget_borrowed_tag "${stack#job@}"; fi
        if [[ $stack != job@* ]] && runs_other_build "$name" "$build"; then REBUILT+=" $name" && mark_changed; fi
    done
}

has_rebuilt_container() { # STACK
    local name
    for name in $REBUILT; do
        if has_line "$(containers_of "$1")" "$name"; then return 0; fi
    done
    return 1
}

# Somebody can move a tag during the installation.
check_pinned_builds() {
    local row stack name image build
    find_pinned_containers
    for row in ${PINNED[@]+"${PINNED[@]}"}; do
        read -r stack name image build _ <<<"$row"
        if [[ $stack == job@* ]] || is_held "$name" || ! runs_other_build "$name" "$build"; then continue; fi
        die "$name does not run the build ${build:0:12} of $image. If the tag was moved meanwhile, run this again"
    done
}

borrow_tag() { # JOB
    local image build
    forget_borrowed_tag "$1"
    read -r _ _ image build _ < <(pinned_containers | awk -v stack="job@$1" '$1 == stack') || return 0
    if find_image "$image" && find_running "$image" "${BUILD_OF[$IMAGE_ID]}"; then BORROWED_TAG=("$IMAGE_ID" "$image"); fi
    point_tag "$image" "$build"
    # Once the tag is back, only this tells a one-off command which build the job has.
    if [ -n "${BORROWED_TAG[*]-}" ] && find_image "$image" && [ "$IMAGE_ID" != "${BORROWED_TAG[0]}" ]; then
        record_borrowed_tag "$1" "$image" "$IMAGE_ID"
    fi
}

# Otherwise a reboot would give the services the new build before their turn, even after a failed migration.
return_tag() {
    if [ -n "${BORROWED_TAG[*]-}" ]; then add_tag "${BORROWED_TAG[@]}"; fi # never empty
}

# --- images on their way to the disk ---------------------------------------------------------------------------------
# Owns the begin and the end of a load or a pull. Docker lists an image before its files are on the disk, so a power loss can leave empty files.

begin_transfer() { # NAMES
    if [ -n "$DRY" ]; then return; fi
    discard_cut_transfer
    record_transfer "$*" "$(print_from_docker images -aq --no-trunc)"
}

end_transfer() { # NAMES or IDS
    local image folder
    if [ -n "$DRY" ] || ! has_transfer; then return; fi
    for folder in "$(docker_setting DockerRootDir)" /var/lib/containerd; do
        if [ -d "$folder" ]; then change sync_disk_of "$folder" || die "the images cannot be written to $folder, and no service was changed"; fi
    done
    # Docker uses a layer again that the cut transfer has left without an image.
    if has_cut_transfer; then
        for image; do
            is_damaged "$image" || continue
            attempt docker rmi "$image"
            die "the image $image has files that a power loss has damaged. It was removed, and no service was changed. Run the same command again"
        done
    fi
    forget_transfer
}

# An open record would count as a power loss after the next boot.
fail_transfer() { # MESSAGE
    end_transfer
    # On a new node, the record was the only file there.
    change rmdir "$STATE" 2>/dev/null
    die "$1"
}

# Removes the images that were arriving when the node went down, so that they arrive again.
discard_cut_transfer() {
    local names id told
    if [ -n "$DRY" ] || ! has_transfer; then return; fi
    engine_answers || start_engine
    # Only the installer has ended, so the kernel still has the files.
    if is_transfer_of_this_boot; then end_transfer && return; fi
    names=$(transferred_names)
    record_cut_transfer "$names"
    for id in $(arrived_images "$names"); do
        if was_here_before_transfer "$id"; then continue; fi
        # A boot can have started a container on it.
        if try_to_run docker rmi "$id" || ! is_damaged "$id"; then continue; fi
        die "a power loss has damaged an image that is in use, and no service was changed. To remove its containers, run on $NODE: docker rm -f \$(docker ps -aq --filter ancestor=$id)
Then run the same command again"
    done
    forget_images
    forget_transfer
}

# --- jobs, and the services that wait for them -----------------------------------------------------------------------
# Owns their installation and their runs.
#
# A job has its own files, secrets and unit, so it can be installed and run before anything else changes.
# Its container belongs to no stack, and its name differs from the service's.

# Set while a node is installed only as far as a job needs it, and while only the files of one job are installed.
BEFORE_JOBS='' ONLY_JOB=''

leaves_alone() { # SERVICE
    is_held "$1" || [[ -n $ONLY_JOB && $1 != "$ONLY_JOB" ]]
}

# A new hold begins before the files change, and an old one ends after that. So no restart of the host starts a service too early.
before_files_change() {
    local line
    if [ -n "$DRY" ]; then return; fi
    # shellcheck disable=SC2046,SC2086
    if [ -n "$HELD" ]; then write_hold $HELD $ON_HOLD && read_installed; fi
    # systemd applies a new schedule from the last run on, and would start the job at once. A stopped timer forgets that run.
    for line in ${PUT[@]+"${PUT[@]}"}; do
        if live && [[ $line == *"$TAB$UNITS"/rancher-gen-job@*.timer && -e ${line#*"$TAB"} ]]; then attempt systemctl stop "${line##*/}"; fi
    done
}

after_files_changed() {
    local name stack
    if [ -n "$DRY" ]; then
        if has_hold || has_paused_jobs; then mark_changed; fi
        return
    fi
    if live; then resume_jobs; fi
    for name in $ON_HOLD; do
        if is_held "$name"; then continue; fi
        mark_changed
        # A newer file restarts supervised containers.
        for stack in $STARTED_STACKS; do
            if live && containers_of "$stack" | grep -qxF -- "$name"; then change touch -c "$(compose_file_of "rancher-gen-$stack.service")"; fi
        done
    done
    # shellcheck disable=SC2086
    if [ -n "$HELD" ]; then write_hold $HELD; else forget_hold; fi
    read_installed
    if ! live; then return; fi
    for name in $FOLDER_JOBS; do is_held "$name" || install_job_secrets "$name"; done
    forget_secrets_of_removed_jobs
}

# A job has its own copy, so that it gets new secrets before the services do.
install_job_secrets() { # JOB
    local row text
    text=$(
        secrets_of "$1" && variables_with_secrets "$1"
        for row in ${SECRETS[@]+"${SECRETS[@]}"}; do
            if [ "${row%% *}" = "job@$1" ]; then printf '%s\n' "${SECRET_LINES[${row#* }]}"; fi
        done
    )
    write_job_secrets "$1" "$text"
}

# Installs what belongs to a job alone. Nothing starts these files at boot.
install_job() { # JOB
    local line target unit own=() old=() has_record=''
    for line in ${PUT[@]+"${PUT[@]}"}; do
        target=${line#*"$TAB"}
        if [[ ${target#"$ETC"/} =~ ^(containers\.sh|job\.sh|guard\.sh|guarded\.list|networks\.list)$ ]] || belongs_to "$1" "$target"; then own+=("$line"); fi
    done
    # The job was an ordinary host process before, and its new settings replace the only record of that unit.
    unit=$(process_setting "$ETC" "$1" unit)
    if [ -n "$unit" ] && [ "$unit" != "$(job_unit "$1")" ]; then retire "$unit"; fi
    if record_is_valid; then has_record=yes; fi
    for line in ${own[@]+"${own[@]}"}; do
        target=${line#*"$TAB"}
        if [[ $target != "$ETC"/* ]] && ! listed | grep -qxF -- "$target"; then is_original "$target" 2>/dev/null || keep_original "$target"; fi
        mapfile -t old < <(list_lines)
        write_list "${old[@]}" ${FOLDERS[@]+"${FOLDERS[@]}"} "$(digest "${line%%"$TAB"*}")  $target" # never empty
    done
    stage_all ${own[@]+"${own[@]}"}
    put_staged ${own[@]+"${own[@]}"}
    # The services of the record still run.
    if [ -n "$has_record" ]; then renew_record; fi
    record_earlier_secrets
    install_job_secrets "$1"
    create_folders
    give_volumes "$1"
    ONLY_JOB=$1 install_certificates
    run systemctl daemon-reload
}

# Starts the installed job unless it is running, and waits for its end.
start_job() { # JOB
    local unit began code output told failed='' since=$BEGAN ending='was interrupted, or could not start'
    unit=$(job_unit "$1")
    progress job "$1"
    say "  systemctl start $unit"
    if job_is_running "$1" && read -r began _ < <(last_run "$1"); then since=@$began; fi
    waiting_for "the job $1" "$(job_remedy "$1")" change_quietly systemctl start "$unit" || failed=yes
    return_tag
    if [ -z "$failed" ]; then
        output=$(job_log "$1" 100 --since "$since" "SYSLOG_IDENTIFIER=$1")
        if [ "$ACTION" != run ]; then output=$(last_lines_of_job "$1" <<<"$output"); fi
        if [ -n "$WITH_RESULT" ]; then report_string output "$output"; elif [ -n "$output" ]; then echo "$output"; fi
        report changed true
        say "$NODE: the job $1 has succeeded"
        return
    fi
    if has_timed_out "$1"; then
        ending="did not end within $(property "$unit" TimeoutStartUSec), and was stopped. If it needs longer, raise its \`time-limit\`"
    elif read -r began code < <(last_run "$1") && [ "${code:-0}" != 0 ] && [ "$began" -ge "$(date -d "$since" +%s)" ]; then
        ending="ended with exit code $code"
    fi
    echo "install.sh: the last lines of \`journalctl -u $unit\`:" >&2
    job_log "$1" 20 --since "$since" | sed 's/^/    /' >&2
    explain_dependencies "$unit"
    explain_blocked_connections "$1" >&2
    die "the job $1 $ending"
}

jobs_to_do() {
    local name job node
    if ! live && [ -n "$FOLDER_JOBS$(wait_list)" ]; then
        say "  still to do: run install.sh on the started node, for its jobs and the services that wait for them"
    elif [ -z "$BEFORE_JOBS$HOLDER" ]; then
        while read -r name job node; do say "  still to do: $(awaits "$name" "$job" "$node")"; done < <(open_waits)
    fi
}

# --- the servers of a job -------------------------------------------------------------------------------------------
# Owns the wait until they accept clients over TCP. It reads their sockets, so no server logs a failed connection.
#
# At its first start, the image of a database runs a server without a TCP port, or with one on a loopback address.
# That server counts as running, and passes checks such as `pg_isready`.

# The seconds that a server gets from its start to its first listener, in addition to PATIENCE.
FIRST_START=240

# Sets `pid` and `started` of the caller. Fails if the server does not run.
find_server() { # NAME
    local unit
    if is_process "$1"; then
        unit=$(process_setting "$ETC" "$1" unit)
        pid=$$ started=$(property "$unit" InactiveExitTimestamp)
        [[ $(property "$unit" ActiveState) == activ* ]]
        return
    fi
    look_at "$1"
    facts_of "$1" && [ "${FACT[running]}" = true ] && pid=${FACT[pid]} started=${FACT[started]}
}

# A port in the topology can be wrong. So a server that has had its time delays no job, and the job's own result decides.
poll_server() { # JOB NAME any|outside PORTS
    local pid started limit=$((FIRST_START + PATIENCE)) begin=$SECONDS
    while find_server "$2"; do
        if has_listener "/proc/$pid/net" "$3" "$4"; then return; fi
        # A server that keeps crashing has always just started.
        if is_older "$started" "$limit" || [ "$((SECONDS - begin))" -ge "$limit" ]; then
            say "  note: $limit s after its start, $2 does not listen on port ${4// / or }, so the job $1 waits no longer. If $2 needs more time, raise \`start-period\` in its \`health\`"
            return
        fi
        sleep 1
    done
}

poll_dump() { while is_being_saved "$1"; do sleep 1; done; } # SERVICE

# A migration would wait for the locks of a dump, and all clients would wait for the migration. The mark keeps a new dump from
# starting during this deployment, and lets the next backup be checked.
await_dump() { # JOB SERVICE
    if [ ! -e "$ETC/backups/$2/backup.conf" ]; then return; fi
    record_migration "$2"
    waiting_for "backup-$2 to finish its dump, before the job $1" "To end the dump instead, run on $NODE: systemctl stop $(job_unit "backup-$2")" poll_dump "$2"
}

await_servers() { # JOB
    local job name addresses ports
    if ! live; then die "--await-servers is for the running host, without --root"; fi
    while IFS=$TAB read -r job name addresses ports; do
        if [ "$job" != "$1" ]; then continue; fi
        await_dump "$1" "$(service_of "$name")" </dev/null
        waiting_for "$name to accept clients on port ${ports// / or }, before the job $1" '' poll_server "$1" "$name" "$addresses" "$ports" </dev/null
    done < <(job_server_list)
}

# --- the password and the login of the backups -----------------------------------------------------------------------
# Owns the check of new values, and the two halves of a change of the password. In between, both values open the storage.
# A STORE is `backups` for the repository of restic, or `archive`.

# Prints the services that have backups here, before and after this installation.
services_with_storage() {
    local path
    for path in "$HERE"/backups/*/backup.conf; do
        path=${path#"$HERE"/}
        if [ -e "$ETC/$path" ]; then path=${path%/*} && echo "${path#*/}"; fi
    done
}

stores_of() { # SERVICE
    echo backups
    if [[ -n $(backup_setting "$ETC" "$1" HAS_ARCHIVE) && -n $(backup_setting "$HERE" "$1" HAS_ARCHIVE) ]]; then echo archive; fi
}

# Prints those of the secrets that get a new value, with the suffix of the service.
replaced_secrets_of() { # SERVICE SECRETS
    local name suffix
    if [ -z "${REPLACED_VALUES[*]-}" ]; then return; fi
    suffix=$(backup_setting "$HERE" "$1" SECRET_SUFFIX)
    for name in "${@:2}"; do
        if [ -n "${REPLACED_VALUES[$name$suffix]-}" ]; then echo "$name$suffix"; fi
    done
}

# Both programs take the wanted password from their variables, and read the others.
call_store() { # check|add|retire SERVICE STORE [the REPLACED password]
    local seconds=0 command=(bash "$HERE/backup.sh" password "$2")
    if [ "$1" = check ]; then seconds=$SEARCH_SECONDS; fi
    if [ "$3" = archive ]; then find_member_program "$2" && command=(sh "$MEMBER_PROGRAM" password); fi
    known_passwords "backups/$2" "${4-}" | run_with_secrets timeout "$seconds" "${command[@]}" "$1" # never empty
}

# The node can have the only copy of the values that the storage knows.
check_backup_secrets() {
    local service password logins store
    for service in $(services_with_storage); do
        password=$(replaced_secrets_of "$service" BACKUP_PASSWORD)
        logins=$(replaced_secrets_of "$service" BACKUP_SSH_KEY BACKUP_ACCESS_KEY_ID BACKUP_SECRET_ACCESS_KEY)
        if [ -n "$password" ] || has_former_password "$service"; then report_text former-backup-passwords "$service"; fi
        if [ -z "$password$logins" ]; then continue; fi
        if [ -n "$password" ]; then report_text backup-passwords "$service" && check_same_storage "$service" "$password"; fi
        for store in $(stores_of "$service"); do check_store "$service" "$store" "$password" "${logins//$'\n'/ and }"; done
    done
}

# After a rollback, the installed password is the first one again. The user may have kept only the other one, so that stays.
has_former_password() { # SERVICE
    local name
    has_known_passwords "backups/$1" || return
    name=BACKUP_PASSWORD$(backup_setting "$HERE" "$1" SECRET_SUFFIX)
    ! is_first_password "backups/$1" "${SECRET_VALUES[$name]-}"
}

check_same_storage() { # SERVICE, and the name of the new PASSWORD
    local former
    former=$(backup_setting "$ETC" "$1" REPOSITORY)
    if [ "$former" = "$(backup_setting "$HERE" "$1" REPOSITORY)" ]; then return; fi
    password_problem backup-password "the backups in $former would keep the present $2, which this node then forgets. Change it before the storage"
}

check_store() { # SERVICE STORE, and the names of the PASSWORD and of the LOGIN if they are new
    local told subject="the $2 of $1"
    if ! told=$(call_store check "$1" "$2" "${3:+${REPLACED_VALUES[$3]}}" 2>&1); then
        told=$(printf %s "${told:-the storage has not answered within $SEARCH_SECONDS s}" | without_secrets | grep -v '^Is there a repository' | head -n 3)
        if [ -n "$4" ]; then password_problem backup-login "$subject cannot be read with the new $4: $told"; fi
        if [ -n "$3" ]; then password_problem backup-password "$subject cannot be read, and so cannot get the new $3: $told"; fi
    elif [ -z "$3" ]; then
        return
    elif has_line "$told" 'opens with none'; then
        password_problem backup-password "neither the present $3 nor the new one opens $subject. Deploy the value that does first"
    elif has_line "$told" 'opens with another' && ! is_survey; then
        password_problem backup-password "the new $3 does not open $subject. Only \`rancher-gen deploy\` changes it there"
    elif has_line "$told" 'opens with another' && [[ ${SECRET_VALUES[$3]} == *[$'\r\n']* ]]; then
        password_problem backup-password "the new $3 has a line break, so restic cannot add it to $subject"
    fi
    if [ -n "$3" ] && is_survey && { has_line "$told" 'is shared' || { [ "$2" = backups ] && is_other_machine; }; }; then
        password_problem shared-backups "another cluster, such as a clone or its original, can be using $subject with the present $3. Give one of them another \`to\` under \`backups\` first"
    fi
}

# Fails if the user has accepted an error, and a later deployment can still make the change.
change_stores() { # add|retire SERVICE
    local store told code=0
    for store in $(stores_of "$2"); do
        if waiting_for "the $store of $2, and any backup that is running" '' change_quietly call_store "$1" "$2" "$store"; then continue; fi
        told="the password of the $store of $2 cannot be changed: $(printf %s "$told" | without_secrets)"
        if refuses backup-password; then die "$told"; fi
        say "  note: $told"
        if [[ $told != *'no known password opens'* ]]; then code=1; fi
    done
    report changed true
    return "$code"
}

add_backup_passwords() {
    local service password
    for service in $(services_with_storage); do
        password=$(replaced_secrets_of "$service" BACKUP_PASSWORD)
        if [ -z "$password" ]; then continue; fi
        record_earlier_secrets
        record_passwords "backups/$service" "${REPLACED_VALUES[$password]}" "${SECRET_VALUES[$password]}"
        change_stores add "$service"
    done
    return 0
}

retire_backup_passwords() {
    local service
    for service in $(services_with_storage); do
        has_former_password "$service" || continue
        if change_stores retire "$service"; then forget_passwords "backups/$service"; fi
    done
}

# --- the passwords that a container reads only at its first start ----------------------------------------------------
# Owns their change in the running server, with the scripts of its product. An ACCOUNT is CONTAINER/VARIABLE.

# The seconds in which a replica has to learn a new password from its primary.
PASSWORD_PATIENCE=30

database_accounts() {
    local path
    for path in "$HERE"/passwords/*/*.template; do
        if [ -e "$path" ]; then path=${path#"$HERE"/passwords/} && echo "${path%.template}"; fi
    done
}

server_runs() { ! docker_is_stopped && engine_answers && container_runs "$1"; } # CONTAINER

has_password_scripts() { [ -e "$HERE/passwords/${1%/*}/login" ]; } # ACCOUNT

wanted_password() { insert_secrets <"$HERE/passwords/$1.template" && printf %s "$FILLED"; } # ACCOUNT

# shellcheck disable=SC2016 # the shell of the container expands it
password_of_container() { # ACCOUNT
    run_in_container 30 "${1%/*}" sh -c 'printenv "$0" || cat "$(printenv "$0_FILE")"' "${1#*/}" 2>/dev/null </dev/null
}

gets_other_password() { # ACCOUNT
    local name present template=passwords/$1.template
    for name in "${!REPLACED_VALUES[@]}"; do
        if grep -qF "{{ secret $name " "$HERE/$template"; then return 0; fi
    done
    # Only the container tells of an edited secrets.env, or of a password that the topology file had.
    if has_password_scripts "$1" && server_runs "${1%/*}" && present=$(password_of_container "$1"); then
        [ "$present" != "$(wanted_password "$1")" ]
    else
        [ -e "$ETC/$template" ] && ! cmp -s "$HERE/$template" "$ETC/$template"
    fi
}

# A server without data takes the new password at its start.
keeps_password() { # CONTAINER
    local service folder
    while IFS=$TAB read -r service folder; do
        if [ "$service" != "$(service_of "$1")" ]; then continue; fi
        if server_runs "$1"; then return 0; fi
        if [ "$folder" != "$ANONYMOUS" ] && has_contents "$folder"; then return 0; fi
    done < <(used_data)
    return 1
}

# A restore records only the wanted value. That is no change for the clients, and must not stop its repetition.
is_changing_password() { # ACCOUNT
    has_known_passwords "containers/$1" && [ "$(known_passwords "containers/$1" "$(wanted_password "$1")" | wc -l)" -gt 1 ]
}

password_is_due() { # ACCOUNT
    is_changing_password "$1" || { has_used_data && gets_other_password "$1" && keeps_password "${1%/*}"; }
}

run_password_script() { # login|change ACCOUNT PASSWORD [NEW-PASSWORD]
    local container=${2%/*} address=127.0.0.1
    # A server can trust its loopback address. That allows a change without the present password, and proves no login.
    if [ "$1" = login ]; then address=$(address_of_container "$container"); fi
    PASSWORD=$3 NEW_PASSWORD=${4-} run_in_container 60 -e PASSWORD -e NEW_PASSWORD -e "VARIABLE=${2#*/}" -e "ADDRESS=${address:-${ADDRESSES%% *}}" \
        "$container" sh -ec "$(<"$HERE/passwords/$container/$1")" </dev/null
}

# Sets `told` of the caller to the reason of a failure.
logs_in() { told=$(run_password_script login "$1" "$2" 2>&1); } # ACCOUNT PASSWORD

# Sets `told` of the caller to the reason of a failure.
can_change_password() { # ACCOUNT
    local line
    told='it does not run. Deploy without the new value first'
    server_runs "${1%/*}" || return
    for line in $(known_passwords "containers/$1" "$(wanted_password "$1")" "$(password_of_container "$1")"); do
        if logs_in "$1" "$(base64 -d <<<"$line")"; then return 0; fi
    done
    told="neither its present value nor the new one logs in: $(printf %s "$told" | without_secrets)"
    return 1
}

# The server would go on with its password, and refuse the clients.
check_database_passwords() {
    local account container told
    for account in $(database_accounts); do
        password_is_due "$account" || continue
        container=${account%/*}
        if ! has_password_scripts "$account"; then
            told="its product has no \`passwords\` scripts. Change it in $container yourself first"
        elif ! can_change_password "$account"; then
            # A rollback has to start the server first, so its installation makes the change.
            if has_known_passwords "containers/$account"; then continue; fi
        elif is_survey || has_known_passwords "containers/$account" || logs_in "$account" "$(wanted_password "$account")"; then
            report_text database-passwords "$(service_of "$container")"
            continue
        else
            told="only \`rancher-gen deploy\` changes it there"
        fi
        password_problem database-password "$container reads ${account#*/} only at its first start, and $told"
    done
}

# A server that asks for no password lets the new one log in before it has it, so the change comes first.
# Sets `told` of the caller to the reason of a failure.
set_database_password() { # ACCOUNT SECONDS
    local line wanted password reason='' until=$((SECONDS + $2))
    wanted=$(wanted_password "$1")
    while true; do
        for line in $(known_passwords "containers/$1"); do
            password=$(base64 -d <<<"$line")
            if change_quietly run_password_script change "$1" "$password" "$wanted"; then break; fi
            reason=$told
        done
        if logs_in "$1" "$wanted"; then return 0; fi
        [ "$SECONDS" -lt "$until" ] || break
        sleep 2
    done
    told="${1%/*} does not take the new value of ${1#*/}: $(printf %s "${reason:-$told}" | without_secrets)"
    return 1
}

change_database_passwords() {
    local account told
    for account in $(database_accounts); do
        if ! has_password_scripts "$account" || ! password_is_due "$account" || ! can_change_password "$account"; then continue; fi
        record_earlier_secrets
        record_passwords "containers/$account" "$(password_of_container "$account")" "$(wanted_password "$account")"
        set_database_password "$account" "$PASSWORD_PATIENCE" || die "$told"
        report changed true
    done
}

# Restored files have the passwords of their time, so the installation has to change them.
expect_former_passwords() { # SERVICE
    local account
    for account in $(database_accounts); do
        if [ "$(service_of "${account%/*}")" != "$1" ] || ! has_password_scripts "$account"; then continue; fi
        record_passwords "containers/$account" "$(wanted_password "$account")"
    done
}

# Proves the logins of the installed containers. Sets `told` of the caller to the reason of a failure.
finish_database_passwords() {
    local account
    for account in $(database_accounts); do
        if ! has_known_passwords "containers/$account" || is_held "${account%/*}"; then continue; fi
        record_passwords "containers/$account" "$(wanted_password "$account")"
        waiting_for "the login to ${account%/*}" '' set_database_password "$account" "$PATIENCE" || return
    done
}

# --- new values that a database or a storage would not take ----------------------------------------------------------
# Owns their refusal. It lists all problems at once, so that an option accepts none that the user has not seen.

# The playbook inspects too, and has no step that changes a password. Only a deployment sends a salt.
is_survey() { [[ $ACTION == inspect && -e $HERE/salt ]]; }

# A deployment checks this with its survey, and its steps prove the changes.
stored_passwords_can_change() {
    local problems='' ids=''
    if [[ -n $HOLDER && $ACTION != inspect ]]; then return; fi
    check_database_passwords
    check_backup_secrets
    if [ -z "$problems" ]; then return; fi
    # shellcheck disable=SC2086 # several ids
    find_distinct $ids
    die "a new secret cannot be used, and nothing was changed:$problems
To install it in spite of this, add: --accept ${DISTINCT//$'\n'/ --accept }"
}

# Adds to `problems` and `ids` of the caller.
password_problem() { # ID TEXT
    if refuses "$1"; then problems+=$'\n'"  $2" ids+=" $1"; else say "  note: $2"; fi
}

# --- the phases of an installation ----------------------------------------------------------------------------------
# Owns the steps of each phase. `install_all` has the order of the phases, and these variables:
#
#   firewall   set if the rules of the firewall change
#   names      the containers that this folder starts
#   before     their ids and start times from before the change

refuse_wrong_data() {
    refuse_old_data
    refuse_lost_data
    refuse_unfinished_restores
}

# Marks the node with its environment, and tells what will change. Sets `firewall`.
announce_installation() {
    record_environment
    if [ -n "$DIFF" ]; then show_differences; fi
    if live; then
        tell_ufw
        tell_new_sandboxes
        tell_large_mtu
        announce_mode_change
    fi
    if firewall_changes; then firewall=yes; fi
    if [ -n "$firewall" ] || waits_for_confirmation; then report firewall true && report changed true; fi
}

# Loads new rules that need a confirmation, and succeeds if the run ends here. A dry run goes on, to show the rest.
stops_for_confirmation() {
    if [ -n "$firewall" ] && [ -n "$WAY_BACK" ]; then
        if [ "$ACTION" = confirm ] && [ -z "$DRY" ]; then
            die "the firewall of this folder is not loaded, so it cannot be confirmed. Run $HERE/install.sh first"
        fi
        install_files firewall
        load_firewall
        if [ -z "$DRY" ]; then
            keep_folder first
            remind "$WAY_BACK"
            return 0
        fi
        say "$NODE: after install.sh --confirm"
    elif waits_for_confirmation && [ -n "$WAY_BACK" ] && [ -z "$DRY" ]; then
        remind
        return 0
    fi
    return 1
}

# A reboot starts the services of the installed files. So holds and claims come before the files, and fences go after them.
update_files() {
    before_files_change
    if live; then record_data; fi
    # A deployment records the machine at its end, when a copy has its own secrets and backups.
    if live && [ -z "$HOLDER$DRY" ] && ! has_history; then record_machine; fi
    if changed || takes_over_now || secrets_change || [ -n "$firewall" ] || ! is_enabled; then
        install_the_rest
    else
        STILL=yes
    fi
    after_files_changed
    remove_fences
}

# With --root, nothing starts.
finish_image() {
    enable_processes
    mark_finished
    if [ -n "$STILL" ]; then say "$NODE: nothing to do"; else say "$NODE: done"; fi
    still_to_do
}

# Sets `names` and `before`.
# shellcheck disable=SC2086
note_state_before_change() {
    keep_record
    # Its repair can have been among the files.
    if [ -n "$COMPOSE" ] && ! engine_answers; then start_engine; fi
    names=$STARTED_CONTAINERS
    # A deployment has read them with the builds. Only a change of units or a take-over has touched them since.
    if [ -z "${FACTS[*]-}" ] || reloads_units || takes_over_now; then look_at $names; fi
    find_starts $names
    before=$STARTS
    expect_replacements
}

provide_for_services() {
    remember_addresses
    set_sysctls
    apply_limits_of_containerd
    start_time_service
    start_automatic_updates
    create_folders
    give_volumes
    install_certificates
    prepare_acme
    start_alerts
    use_pinned_builds
}

change_services() {
    if [ -z "$STILL" ]; then progress services && say "$NODE: $KIND" && forget_running_builds; fi
    settle_successors
    leave_former_second_ports
    # shellcheck disable=SC2086
    if [ -z "$DRY" ]; then
        correct_listed_states $names
        remove_unstartable_containers $names
    fi
    change_containers
    change_processes late
    enable_processes
    if [ -z "$STILL" ]; then report changed true; fi
}

# It ends the run if a service does not become healthy.
await_services() {
    local told refused_login=''
    finish_unless_replacing
    forget_stopped_users
    remove_secret_files
    # Its clients need the password to become healthy. If the server itself fails, its log is the better explanation.
    finish_database_passwords || refused_login=$told
    restart_broken
    # shellcheck disable=SC2086
    wait_until_healthy $PROCESSES $names
    if [ -n "$refused_login" ] && refuses database-password; then die "$refused_login"$'\n''To go on in spite of this, add: --accept database-password'; fi
    # The unit that has replaced the last container can need a moment to end.
    mark_finished
}

settle_healthy_version() {
    local after
    forget_addresses
    end_stand_ins
    follow_sites
    prune_names
    forget_former_connections
    remove_old_assets
    finish_kubernetes
    record_identities
    keep_running_builds
    check_pinned_builds
    record_running_builds
    if [ -n "$HOLDER" ]; then change_lock create_file 022 "$HERE.installed"; fi
    remember_running_containers
    forget_cut_transfer
    # shellcheck disable=SC2086
    find_starts $names
    after=$STARTS
    if [[ -z $STILL && -n $COMPOSE ]] && ! keeps_networks; then remove_network ${NETWORKS[@]+"${NETWORKS[@]%% *}"}; fi
    find_outdated
    # Do not mark this version as healthy while containers still use the old files.
    if [ -z "$OUTDATED$AWAITING$HELD" ]; then keep_folder healthy; fi
    announce_end "$before" "$after"
    record_restarts
}

announce_end() { # STARTS from before and after the change
    local line started=''
    while read -r line; do has_line "$1" "$line" || started+=${started:+ }${line%% *}; done <<<"$2"
    if [ -n "$started" ]; then
        report changed true
        say "$NODE: done. Containers that were started: $started"
    elif [ -n "$STILL" ]; then
        say "$NODE: nothing to do"
    else
        say "$NODE: done"
    fi
}

# A process can fail long after its start, when it first writes to a folder that has become read-only.
tell_new_sandboxes() {
    local name unit
    if [ -n "$HOLDER" ] && [ -z "$DRY" ]; then return; fi
    for name in $PROCESSES; do
        if ! is_process "$name" || ! find_process_setting "$HERE" "$name" unit; then continue; fi
        unit=$PROCESS_SETTING
        if has_sandbox "$HERE/systemd/$unit" && ! has_sandbox "$UNITS/$unit"; then
            say "  note: $name gets a sandbox: /etc and /usr become read-only except for its \`data\`, and its /tmp is private. \`privileged: true\` prevents that"
        fi
    done
}

has_sandbox() { grep -qsx ProtectSystem=full "$1" "$1".d/*.conf; } # UNIT-FILE

# Containers write json-file logs by default. On a host whose Docker sends logs elsewhere, that can be unwanted.
tell_log_driver() {
    local driver
    # A deployment shows this with the plan that first brings such containers.
    if [ -n "$HOLDER" ] && { [ -z "$DRY" ] || logs_to_files "$ETC"; }; then return; fi
    engine_answers || return 0
    driver=$(docker_setting LoggingDriver)
    case $driver in '' | json-file) return ;; esac
    if logs_to_files "$HERE"; then
        say "  note: Docker sends logs to $driver here, and these containers write files instead. To keep $driver, write \`logging: {}\` at the top of the topology file"
    fi
}

# Files, units and, where nobody has to confirm it, the firewall.
install_the_rest() {
    local target
    retire_processes
    for target in ${DROP[@]+"${DROP[@]}"}; do
        case $target in
        "$UNITS"/*/* | "$UNITS"/rancher-gen-run@*) ;;
        "$UNITS"/*) has_original "$target" || retire "${target##*/}" ;;
        "$FIREWALL") if live; then run bash "$FIREWALL" stop; fi ;;
        esac
    done
    install_files
    install_secrets
    if live && has_engine; then tell_log_driver; fi
    progress units
    say "$NODE: units"
    if live; then
        if reloads_units; then run systemctl daemon-reload; fi
        if [ -z "$WAY_BACK" ] && firewall_changes; then load_firewall; fi
    fi
    enable_units
    record_node
    record_format
}

still_to_do() {
    local path
    jobs_to_do
    acme_to_do
    if [ -n "$AWAITING" ]; then
        has_restarts || report next '"quorum"'
        echo "  still to do: install the other members of the quorum, then run this again. Not healthy yet:$AWAITING"
    fi
    if ! live && grep -Eqs "^(secret|variable|template)$TAB" "$HERE"/processes/*/settings; then
        say "  still to do: run install.sh on the started node, to give the host processes their secrets"
    fi
    if [[ "${PUT[*]-} " == *"$TAB$DAEMON "* ]]; then
        if live; then
            say "  still to do: systemctl restart docker, which reads $DAEMON and restarts the containers"
        else
            say "  still to do: see that the image has Docker 28.2 or later, because earlier ones do not start with $DAEMON"
        fi
    fi
    if live; then
        print_firewall_notice
    else
        find_absent_files
        sort <<<"$ABSENT_FILES" | while IFS= read -r path; do
            if [ -n "$path" ]; then say "  still to do: put $path there before this node starts"; fi
        done
    fi
}

prepare() {
    if live; then right_host; fi
    choose_mode
    plan
    report_differences
    units_are_whole
    refuse_assumed_container_firewall
    check_container_firewall
    if check_neighbours; then
        # Only now is it known whether a take-over has containers to stop.
        refuse_assumed_container_firewall
        check_ports
        needed
        provide_assets
        return
    fi
    check_ports
    # This installs or starts Docker.
    needed
    if ! check_neighbours && [ -n "$TAKES_OVER" ]; then
        [ -n "$DRY" ] || die "Docker does not answer, so the containers of $TAKES_OVER cannot be taken over. To start it: systemctl start docker"
        say "  note: Docker does not answer, so it is unknown which containers of $TAKES_OVER the take-over stops"
    fi
    provide_assets
}

# --- changes of the member of a database with `placement` ------------------------------------------------------------
# Owns the order in which its program and its units work. Its data is set aside, and never deleted.

# Passes the notes of the program on. /run can forbid the start of a file, so `sh` reads it.
call_member() { # SERVICE SUBJECT, WORDS for the program
    local told note
    find_member_program "$1"
    waiting_for "$2" '' change_quietly run_with_secrets sh "$MEMBER_PROGRAM" "${@:3}" </dev/null || die "$(printf %s "$told" | without_secrets)"
    while IFS= read -rd '' note; do say "  note: $note"; done < <(notes_in <<<"$told")
}

control_member() { # start|stop SERVICE
    local unit
    unit=$(process_setting "$HERE" "$2" unit)
    run systemctl "$1" "$unit"
}

# One level less would look like the data of a member.
new_place_aside() { # SERVICE
    local data
    data=$(process_setting "$HERE" "$1" database)
    echo "${data%/*}/set-aside/$(date +%Y-%m-%d-%H%M%S)"
}

check_room_of_member() { call_member "$1" "the disk of $1" check-room; } # SERVICE

renew_member() { # SERVICE
    check_room_of_member "$1"
    control_member stop "$1"
    call_member "$1" "the data of $1" set-aside "$(new_place_aside "$1")"
    control_member start "$1"
    call_member "$1" "$1 to copy the data of its leader" await-copy
}

# The member leads with the data that it has.
start_as_leader() { # SERVICE
    call_member "$1" "$1" choose
    control_member start "$1"
    call_member "$1" "$1 to take the lead" await-lead
}

# The record of the folder comes first, so that an interruption cannot lose its place.
exchange_member() { # SERVICE
    local aside data
    aside=$(new_place_aside "$1") data=$(process_setting "$HERE" "$1" database)
    call_member "$1" "the archive of $1" close-archive
    control_member stop "$1"
    forget_staged "$1"
    record_aside "$1" "$data" "$aside"
    call_member "$1" "the exchange of $data" exchange "$aside"
    start_as_leader "$1"
    say "  note: \`restore --undo\` brings back the data that $1 had before"
    report changed true
}

# The old etcd has no majority, and Patroni can write all its keys again. With the variables first, a boot founds the same cluster.
found_from_member() { # SERVICE STORE, with the variables of the store on standard input
    record_applied "$2" join.env "$(cat)"
    control_member stop "$1"
    set_member_data_aside "$2"
    control_member start "$2"
    record_applied "$2" join.env ''
    start_as_leader "$1"
}

start_copy_of_member() { # SERVICE at:ARCHIVE:TIME
    local archive time
    IFS=: read -r _ archive time <<<"$2"
    call_member "$1" "the copy of $1" start-copy "$archive" "$time"
}

# Prints locales in the one form that the C library compares.
normalised_locales() { sed 's/\.[Uu][Tt][Ff]-\?8$/.utf8/' | sort -u; }

# A member without a locale refuses all connections to a database that has it.
check_locales() { # SERVICE
    local told wanted used locale
    find_member_program "$1"
    change_quietly sh "$MEMBER_PROGRAM" create-locales </dev/null || die "$told"
    if [ -n "$DRY" ]; then return; fi
    wanted=$({ backup_setting "$HERE" "$1" LOCALE && echo en_US.UTF-8; } | normalised_locales)
    for locale in $wanted; do
        has_line "$(locale -a | normalised_locales)" "$locale" || die "$NODE lacks the locale $locale, and no client was stopped. Check \`locale\` of $1"
    done
    [ -e "$ETC/backups/$1/backup.conf" ] || return 0
    used=$(run_with_secrets bash "$HERE/backup.sh" locales "$1" 2>&1 </dev/null) || die "$1 does not tell its locales, and no client was stopped: $used"
    for locale in $(normalised_locales <<<"$used"); do
        if [[ $locale =~ ^(C|POSIX|C\.utf8)$ ]] || has_line "$wanted" "$locale"; then continue; fi
        die "$1 has a database with the locale $locale, which its new members would lack. No client was stopped. Add to $1: \`locale: ${locale%%.*}.UTF-8\`"
    done
}

# --- changes of the members of a host process ------------------------------------------------------------------------
# Owns the switch before a planned stop, and the steps of a member that joins or leaves.
#
# The node switches over right before it stops a member, because the leader can have changed since the plan was made.

# etcd refuses a change for some seconds after the last one, and a promotion until the learner has caught up.
poll_member_script() { # PROCESS SCRIPT [MEMBER ADDRESS]: sets `told` of the caller
    local until=$((SECONDS + 90))
    until change_quietly run_member_script "$1" "$2" 600 "${@:3}"; do
        [ "$SECONDS" -lt "$until" ] || return 1
        pause 1
    done
}

change_member() { # PROCESS add|promote|remove MEMBER ADDRESS
    local told
    waiting_for "$1 to $2 $3" '' poll_member_script "$@" || die "$1 cannot $2 the member $3: $(tail -n 3 <<<"$told" | without_secrets)"
    if [ "$2" = add ]; then report_string join-variables "$(grep -E '^[A-Za-z_0-9]+=' <<<"$told")"; fi
}

# The stop can be the repair of a member that does not answer, so a failed switch does not prevent it.
hand_over_lead() { # PROCESSES
    local name told
    if [ -n "$DRY" ] || ! live; then return; fi
    for name; do
        if ! is_process "$name" || ! find_member_script "$name" switch || [[ $(list_members "$name") != *'leader '* ]]; then continue; fi
        if ! waiting_for "$name to switch over" '' poll_member_script "$name" switch; then
            say "  note: $name could not switch over, so it fails over when it stops: $(tail -n 1 <<<"$told" | without_secrets)"
        elif [ -n "$told" ]; then
            say "  note: $name has switched over: ${told##*$'\n'}"
        fi
    done
}

take_lead() { # PROCESS
    local told
    waiting_for "$1 to take the lead" '' poll_member_script "$1" take-lead || die "$1 cannot take the lead on $NODE: $told"
}

stop_member() { # PROCESS
    is_process "$1" || return 0
    hand_over_lead "$1"
    progress stop "$1"
    run systemctl stop "$(process_setting "$ETC" "$1" unit)"
}

# With the data of a former membership, the server would not join again. The folder itself stays, because it can be a mount point.
set_member_data_aside() { # PROCESS
    local folder path aside
    stop_member "$1"
    while IFS= read -r folder; do
        aside=$folder/before-join-$(date +%Y-%m-%d-%H%M%S)
        for path in "$folder"/*; do
            if [[ -e $path && $path != "$folder"/before-join-* ]]; then run mkdir -p "$aside" && run mv "$path" "$aside/"; fi
        done
        if [ -d "$aside" ]; then say "  note: the earlier data of $1 is in $aside, until you remove it"; fi
    done < <(process_setting "$HERE" "$1" data)
}

# --- host processes --------------------------------------------------------------------------------------------------
# Owns their start, restart and removal.

# Units and users come with packages, so this runs after their installation.
processes_can_start() {
    local name unit owner key value
    local -A properties
    for name in $PROCESSES; do
        while read -r owner; do
            numeric_owner "$owner" >/dev/null ||
                die "$name needs the user or group ${owner%:0}, which does not exist here. Add its package to \`packages\`, or create it, then run this again"
        done < <(
            process_setting "$HERE" "$name" user
            process_setting "$HERE" "$name" file | cut -f2
            certificate_list | awk -F"$TAB" -v name="$name" '$1 == name { print $3 }'
        )
        find_process_setting "$HERE" "$name" unit
        unit=$PROCESS_SETTING
        if ! live || is_planned "$UNITS/$unit" || is_planned "$UNITS/${unit%@*}@.service"; then continue; fi
        ask_systemd show -p LoadState -p Id -p Before "$unit"
        properties=([LoadState]='' [Id]='' [Before]='')
        while IFS='=' read -r key value; do properties[${key:-none}]=$value; done <<<"$ANSWER"
        case ${properties[LoadState]} in
        not-found) die "$name needs the unit $unit, which does not exist here. Add its package to \`packages\`, or correct \`unit\`" ;;
        masked) die "$name needs the unit $unit, which is masked. If it may run here: systemctl unmask $unit" ;;
        esac
        # systemd does not enable a unit by an alias.
        [ "${properties[Id]}" = "$unit" ] || die "$unit is an alias. In $name, write \`unit: ${properties[Id]}\`"
        # The firewall starts after these targets, and systemd breaks an ordering cycle by leaving out any of its units.
        if [[ " ${properties[Before]} " =~ \ ((sysinit|basic|network(-pre|-online)?)\.target)\  ]]; then
            die "$unit starts before ${BASH_REMATCH[1]}, so it cannot wait for the firewall: the next boot could leave out the network or the firewall. Remove $name from the topology, or start its program with \`run\`"
        fi
        if ! is_process "$name" && unit_is_active "$unit"; then
            say "  note: $unit runs already. It restarts with the settings of $name and keeps its data, which can be that of a cluster of one"
        fi
    done
}

# Stops the installed processes that this folder does not have. Their packages and their data stay.
retire_processes() { # [all]
    local name unit units=() member=''
    for name in $INSTALLED_PROCESSES; do
        find_process_setting "$ROOT$ETC" "$name" unit
        unit=$PROCESS_SETTING
        find_process_setting "$HERE" "$name" unit
        if [ -z "${1-}" ] && { is_held "$name" || [ "$unit" = "$PROCESS_SETTING" ]; }; then continue; fi
        if [ -z "${1-}" ]; then hand_over_lead "$name"; fi
        member+=$(process_setting "$ROOT$ETC" "$name" quorum)
        attempt "${SYSTEMCTL[@]}" disable "$unit"
        if live && [ "$(property "$unit" LoadState)" != not-found ]; then units+=("$unit"); fi
        forget_process "$name"
        if [ "$unit" = haproxy.service ]; then forget_gates; fi
    done
    # A new name can belong to the running quorum of a removed one, so `awaits_quorum` must not excuse it in any later run.
    if live && [ -z "${1-}" ] && [ -n "$member" ]; then
        for name in $PROCESSES; do record_applied "$name" healthy once; done
    fi
    if [ -n "${units[*]-}" ]; then progress stop-services && run systemctl stop "${units[@]}" && reset_failed_units "${units[@]}"; fi # never empty
    if live && [ -e "$ETC/kubernetes.conf" ] && { [ -n "${1-}" ] || ! wants_kubernetes; }; then retire_kubernetes; fi
}

enable_processes() {
    local name unit
    # shellcheck disable=SC2086
    find_servers $PROCESSES
    for name in $SERVERS; do
        find_process_setting "$HERE" "$name" unit
        unit=$PROCESS_SETTING
        if [ "$("${SYSTEMCTL[@]}" is-enabled "$unit" 2>/dev/null)" != enabled ]; then set_enabled enable "$unit"; fi
    done
    read_links
}

# Starts, restarts or reloads a process as far as its settings need it. The records make an interrupted run repeatable.
change_process() { # PROCESS
    local unit definition contents line action='' draining=''
    find_process_setting "$HERE" "$1" unit
    unit=$PROCESS_SETTING
    if [ "$1" = "$KUBERNETES" ]; then set_up_kubernetes; fi
    find_secrets_of "$1"
    find_digest <(process_setting "$HERE" "$1" definition && printf %s "$PROCESS_SECRETS" && values_for "$1" starts-with)
    # The records have the whole line of sha256sum.
    definition="$DIGEST  -"
    find_process_setting "$HERE" "$1" contents
    contents=$PROCESS_SETTING
    if find_process_setting "$HERE" "$1" reloads-with && [ -n "$PROCESS_SETTING" ]; then
        contents=$(process_setting "$HERE" "$1" contents && values_for "$1" reloads-with | while read -r line; do printf %s "$line" | sha256sum; done)
    fi
    ask_systemd show -p ActiveState "$unit"
    if [[ ${ANSWER#*=} =~ ^(inactive|failed|)$ ]]; then
        action=start
    elif ! is_applied "$1" definition "$definition"; then
        action=restart
    elif is_applied "$1" contents "$contents"; then
        return
    elif ! unit_is_active "$unit"; then
        action=restart
    elif [ -z "$(process_setting "$HERE" "$1" reloads)" ]; then
        say "  note: $1 is not restarted for the new values of its references. It reads them at its next start: systemctl restart $unit"
    elif [ "$(property "$unit" CanReload)" = yes ]; then
        action=reload
    else
        say "  note: $unit cannot reload, so it restarts"
        action=restart
    fi
    mark_changed
    if [ -n "$action" ]; then report_text "${action}s" "$1"; fi
    record_applied "$1" secrets.env "$(secrets_of "$1" && variables_with_secrets "$1")"
    if [[ $1 == haproxy && -n $action && -z $DRY ]]; then draining=$(draining_process); fi
    case $action in
    reload)
        record_applied "$1" contents unknown
        control reload "$unit"
        ;;
    *start)
        # In an upgrade, all members restart together.
        if [ "$action" = restart ] && ! has_line "$(unfinished_restores)" "$1"; then hand_over_lead "$1"; fi
        record_applied "$1" definition unknown
        # The start of etcd, for example, ends only when a majority of its members runs.
        progress start "$1"
        run systemctl "$action" --no-block "$unit"
        ;;
    esac
    if [ -n "$draining" ]; then keep_drains "$draining"; fi
    record_applied "$1" definition "$definition"
    record_applied "$1" contents "$contents"
}

change_processes() { # early|late: before or after the containers
    local name
    # shellcheck disable=SC2086
    find_servers $PROCESSES
    for name in $SERVERS; do
        if find_process_setting "$HERE" "$name" starts && [ "$PROCESS_SETTING" = "$1" ]; then change_process "$name"; fi
    done
}

# The first members of a new quorum, and their clients, cannot be healthy before other nodes are installed.
awaits_quorum() { # NAME, with its WHY
    # Nodes of Kubernetes join one after another.
    if [ -n "$KUBERNETES" ] && [ -n "$NO_WAIT" ]; then return; fi
    if [ -n "$KUBERNETES" ] && [[ $1 == "$KUBERNETES" || $1 == keepalived ]]; then return 1; fi
    [ "$ACTION" != restart ] && [ -n "$(process_setting "$HERE" "$1" quorum)" ] &&
        is_applied "$1" healthy '' && [[ $WHY != "it ended"* ]]
}

# --- certificates of HAProxy by ACME ----------------------------------------------------------------------------------
# Owns the calls of acme.sh, and the checks of lego.

# Debian's build does not know its version. From version 5 on, the options belong to the subcommands.
lego_is_usable() {
    local remedy="Put lego 4 from github.com/go-acme/lego/releases into /usr/local/bin, or give the listener a \`certificate-secret\`"
    if [ -z "$NEW_ACME" ]; then return; fi
    if command -v lego >/dev/null 2>&1; then
        [[ $(lego --help 2>&1) == *--http.webroot* ]] || die "$(command -v lego) is not lego 4, which the certificates need. $remedy"
    elif ! command -v apt-get >/dev/null 2>&1; then
        die "the certificates need lego, and this system has no package of it. $remedy"
    fi
}

# `lego dnshelp` also lists the providers that a build lacks, and a started provider contacts its API. So this reads the
# names of the functions in the program. Every build has `exec`: a file without it is a wrapper, and cannot be judged.
lego_has_provider() {
    local provider program evidence
    if [ -z "$NEW_ACME" ] || ! program=$(command -v lego); then return 0; fi
    provider=$(dns_provider_of "$NEW_ACME")
    if [ -z "$provider" ] || ! grep -qaF 'providers/dns/exec.' "$program"; then return 0; fi
    # Some providers have a second code. Source: providers/dns/zz_gen_dns_providers.go of lego 4.35.2.
    case $provider in
    # Older builds know only the API that Hetzner has shut down.
    hetzner) evidence=providers/dns/hetzner/internal/hetznerv1.NewDNSProvider ;;
    # Older builds have the same package, and know it only as rfc2136.
    dnsupdate) evidence=DNSUPDATE_ ;;
    domainnameshop) evidence=providers/dns/domeneshop.NewDNSProvider ;;
    fastdns) evidence=providers/dns/edgedns.NewDNSProvider ;;
    linodev4) evidence=providers/dns/linode.NewDNSProvider ;;
    webnamesru) evidence=providers/dns/webnames.NewDNSProvider ;;
    *) evidence=providers/dns/${provider//-/}.NewDNSProvider ;;
    esac
    grep -qaF "$evidence" "$program" ||
        die "$program cannot use the DNS provider $provider. Put the newest lego 4 from github.com/go-acme/lego/releases into /usr/local/bin, or change \`provider\` under \`acme\`"
}

# A reload of HAProxy needs the placeholders of new domains.
prepare_acme() {
    if [ -z "$NEW_ACME" ]; then remove_account_key && return; fi
    change bash "$ACME" prepare || die "the placeholders of the certificates cannot be written"
}

# The other proxies answer every challenge for this key, so it would still get certificates.
remove_account_key() {
    if [ -e /etc/haproxy/acme/account.key ]; then run rm -f /etc/haproxy/acme/account.{key,map}; fi
}

remove_site_keys() { change rm -rf /etc/haproxy/acme; }

acme_action() { # export-key|import-key|order
    local key
    case $1 in
    export-key) key=$(change bash "$ACME" "$1") && report_string acme-key "$key" ;;
    import-key) change bash "$ACME" "$1" ;;
    order) { change bash "$ACME" "$1" || [ "$?" = 3 ]; } && report_acme ;;
    *) usage ;;
    esac || die "this failed: $ACME $1"
}

# A deployment orders the certificates itself.
acme_to_do() {
    if live && [[ -z $HOLDER && -n $NEW_ACME ]] && ! bash "$ACME" status >/dev/null; then
        say "  still to do: not all domains have a valid certificate. A timer orders them. To do that now, and see any problem: $ACME order"
    fi
}

# --- the targets of HAProxy ------------------------------------------------------------------------------------------
# Owns their drain and their return.

# Stops new clients from reaching a node. A listener keeps its last healthy target.
drain_node() { # ADDRESS SECONDS
    local targets target drained=()
    targets=$(haproxy_targets)
    if [ -z "$targets" ]; then say "  note: HAProxy does not answer at $HAPROXY_SOCKET, so no target is drained" && return; fi
    mapfile -t drained < <(drained_targets "$1")
    while read -r target; do
        if has_other_target "$target" "$targets"; then
            drained+=("$target")
        elif ! is_fallback "$target"; then
            say "${target##*/} keeps its clients on port $(cut -d: -f2 <<<"${target%/*}"), because no other healthy node could take them"
        fi
    done < <(awk -v address="$1" '$2 == address && $3 == "in" { print $1 }' <<<"$targets")
    if [ -z "${drained[*]-}" ] || [ -n "$DRY" ]; then return; fi
    # The record comes first, so that no target is out without one.
    record_drain "$1" "$2" "${drained[@]}" # never empty
    if [ -n "$HOLDER" ]; then undrain_after_deployment "$1" </dev/null >/dev/null 2>&1 4>&- 5>&- 7>&- 8>&- & fi
    for target in "${drained[@]}"; do # never empty
        is_fallback "$target" || { progress drain && say "  draining $target"; }
        set_target "$target" drain || die "HAProxy did not drain $target"
    done
    report changed true
}

wait_for_sessions() { waiting_for "the open sessions of $1 to end, for $2 s at most" '' poll_sessions "$@"; } # ADDRESS SECONDS

poll_sessions() { # ADDRESS SECONDS
    local sessions until=$((SECONDS + $2))
    while sessions=$(count_sessions "$1") && [ "$sessions" -gt 0 ]; do
        if [ "$SECONDS" -ge "$until" ]; then say "  note: after $2 s, $1 still has open sessions: $sessions" && return; fi
        sleep 0.2
    done
    while has_old_processes "$2"; do
        if [ "$SECONDS" -ge "$until" ]; then say "  note: after $2 s, clients from before a reload of HAProxy can still reach $1" && return; fi
        sleep 0.2
    done
}

# A reload of HAProxy forgets all drains, and marks all targets as down. This fails while a target has to stay, because no other
# one has passed its check yet.
drain_again() { # ADDRESS
    local targets target stays=''
    targets=$(haproxy_targets)
    for target in $(drained_targets "$1"); do
        if [[ $'\n'$targets != *$'\n'"$target "* ]]; then continue; fi
        if has_other_target "$target" "$targets"; then set_target "$target" drain; else stays=yes; fi
    done
    [ -z "$stays" ]
}

# HAProxy and one of its targets can change in the same installation. Then the target has to be out before it stops.
keep_drains() { # PROCESS ID before a reload or restart
    local address until=$((SECONDS + 10))
    while [[ $(draining_process) =~ ^($1|)$ ]] && [ "$SECONDS" -lt "$until" ]; do sleep 0.05; done
    for address in $(drained_addresses); do
        until with_drains_locked drain_again "$address" || [ "$SECONDS" -ge "$until" ]; do sleep 0.1; done
    done
    for address in $(drained_addresses); do
        if is_drained "$address"; then wait_for_sessions "$address" "$(seconds_of_drain "$address")"; fi
    done
}

# Runs in the background. It keeps the target out during the deployment, and returns it if the deployment fails or loses its connection.
undrain_after_deployment() { # ADDRESS
    local process drained_process=''
    trap '' HUP
    while [ "$(holder_of_drain "$1")" = "$HOLDER" ]; do
        if ! read_lock || [ "$LOCK_HOLDER" != "$HOLDER" ]; then undrain_nodes 0 "$1" && return; fi
        pause 1
        process=$(haproxy_process)
        if [ "$process" != "$drained_process" ] && with_drains_locked drain_again "$1"; then drained_process=$process; fi
    done
}

# Returns the targets that this script has drained, and waits until they pass their health check. Targets that an administrator
# has drained stay out. A reload of HAProxy can remove targets.
undrain_nodes() { # SECONDS ADDRESSES
    local address targets returned=''
    for address in "${@:2}"; do
        if ! is_drained "$address" || [ -n "$DRY" ]; then continue; fi
        targets=$(haproxy_targets | cut -d' ' -f1 | grep -xF -- "$(drained_targets "$address")")
        with_drains_locked return_targets "$address" "$targets"
        report changed true
        returned+=$targets$'\n'
    done
    if [ -z "$returned" ]; then return; fi
    waiting_for "${*:2} to pass the health checks of HAProxy, for $1 s at most" '' poll_targets "$returned" "$1"
}

return_targets() { # ADDRESS TARGETS
    local target
    for target in $2; do set_target "$target" ready || die "HAProxy did not take $target back"; done
    forget_drain "$1"
}

poll_targets() { # TARGETS SECONDS
    local target waiting until=$((SECONDS + $2))
    while waiting=$(haproxy_targets | awk '$3 == "out" { print $1 }' | grep -xF -- "$1") && [ "$SECONDS" -lt "$until" ]; do
        sleep 0.2
    done
    for target in $(printf '%s\n' "$waiting" | sed 's|:busy/|/|' | sort -u); do
        say "$target does not pass its health check"
        report_text failing-listeners "${target%/*}"
    done
}

# --- gates: the restrictions of another version, which HAProxy applies until a deployment has ended ------------------
# Owns their lines in haproxy.cfg. `rancher-gen deploy` writes the lines.
#
# Gates are stored on disk and survive installations, so a failed deployment opens nothing.

# Prints a configuration with these gates alone. The answers for the certificate authority come before the forwarded headers.
with_gates() { # CONFIGURATION ROWS
    awk 'function insert(place) { printf "%s", lines[frontend, place]; lines[frontend, place] = "" }
        NR == FNR { if (split($0, row, "\t") == 3) lines[row[1], row[2]] = lines[row[1], row[2]] "    " row[3] " # gate\n"; next }
        / # gate$/ { next }
        /^[a-z]/ { frontend = $1 == "frontend" ? $2 : ""; is_http = 0 }
        $1 == "mode" { is_http = $2 == "http" }
        is_http && ($2 == "forwardfor" || $3 == "X-Forwarded-Port") { insert("first") }
        is_http && $1 ~ /^(use|default)_backend$/ { insert("first"); insert("last") }
        { print }' - "$1" <<<"$2"
}

write_gated_config() { # CONFIGURATION ROWS: it goes into FILLED_FILES
    provide_filled_files
    { mkdir -p "$FILLED_FILES${HAPROXY_CONFIG%/*}" && with_gates "$@" >"$FILLED_FILES$HAPROXY_CONFIG"; } || die "$FILLED_FILES cannot be written"
}

# An installation keeps the gates.
gate_new_config() {
    local source
    for source in "$HERE"/processes/*/files"$HAPROXY_CONFIG"; do
        if has_gates && [ -e "$source" ]; then write_gated_config "$source" "$(gate_rows)"; fi
    done
}

runs_our_proxy() { has_line "$(listed)" "$HAPROXY_CONFIG"; }

# The new file is ours before it is in place, and the services of the record still run.
put_gated_config() {
    local old line has_record='' file=$FILLED_FILES$HAPROXY_CONFIG$TAB$HAPROXY_CONFIG
    if record_is_valid; then has_record=yes; fi
    line="$(digest "$FILLED_FILES$HAPROXY_CONFIG")  $HAPROXY_CONFIG" old=$(list_lines)
    stage_all "$file"
    write_list "$old" "$line"
    put_staged "$file"
    write_list "$(grep -v "  $HAPROXY_CONFIG\$" <<<"$old")" "$line"
    if [ -n "$has_record" ]; then renew_record; fi
}

reload_proxy() {
    local before until=$((SECONDS + 60))
    unit_is_active haproxy.service || return 0
    before=$(haproxy_process)
    control reload haproxy.service
    while [[ $(haproxy_process) =~ ^($before|)$ ]]; do
        [ "$SECONDS" -lt "$until" ] || die "HAProxy has not reloaded. See: journalctl -u haproxy"
        sleep 0.1
    done
}

# One websocket keeps the earlier process alive, so a long `idle-timeout` must not hold the deployment.
poll_old_proxies() {
    local until=$((SECONDS + 65))
    while [ "$SECONDS" -lt "$until" ] && has_old_processes 5; do sleep 0.2; done
}

add_gates() { # the rows, on standard input
    local rows told
    if ! live || [ -n "$DRY" ]; then usage; fi
    rows=$({ gate_rows; cat; } | awk '!seen[$0]++')
    load_secrets
    fill_process_files
    copy_gate_files "$rows"
    if runs_our_proxy; then
        write_gated_config "$HAPROXY_CONFIG" "$rows"
        told=$(haproxy -c -f "$FILLED_FILES$HAPROXY_CONFIG" 2>&1) ||
            die "HAProxy does not accept the rules that close a site: $told"$'\n'"Deploy the new rules alone first, and then the rest"
    fi
    write_gate_rows "$rows"
    runs_our_proxy || return 0
    put_gated_config
    reload_proxy
    # The earlier process would answer one more request of each idle client with the old rules.
    waiting_for 'the connections from before the new rules to end' '' poll_old_proxies
}

remove_gates() {
    if ! live || [ -n "$DRY" ]; then usage; fi
    if has_gates && runs_our_proxy; then
        write_gated_config "$HAPROXY_CONFIG" ''
        put_gated_config
        reload_proxy
    fi
    forget_gates
}

# --- the switch of HAProxy between the two ports of a site -----------------------------------------------------------
# Owns the hints that save HAProxy the wait for its next health checks.
#
# The node of a container decides which port accepts connections, and the checks of every proxy find that out. So a proxy
# has no state that a reload, a reboot or a missed release could spoil.

# Returns when no process of HAProxy needs the old ports any more.
follow_switches() { # ADDRESS:OLD-PORT:NEW-PORT of each target
    local switch
    if [ ! -S "$HAPROXY_SOCKET" ]; then return; fi
    for switch; do
        accepts_connections "${switch%%:*}" "${switch##*:}" ||
            die "the proxy on $NODE cannot reach the new version at ${switch%%:*}, port ${switch##*:}, so the old one goes on serving. If another firewall is between these nodes, let it allow that port, or write \`update: stop-first\`"
    done
    hint_proxy "$@"
    case $? in
    1) if unit_is_active haproxy.service; then die "HAProxy does not answer at $HAPROXY_SOCKET, so the old version goes on serving"; fi ;;
    2) die "the running HAProxy lacks the second port of a site, so the old version goes on serving. To load its files, run on $NODE: systemctl reload haproxy" ;;
    *) outlast_old_proxies "$@" ;;
    esac
}

hint_proxy() { [ ! -S "$HAPROXY_SOCKET" ] || change switch_servers "$@"; } # SWITCHES

# A process from before a reload runs no checks, and would send the next request of an idle client to a port that is gone.
outlast_old_proxies() { # SWITCHES
    if [ ! -S "$HAPROXY_SOCKET" ] || ! has_old_processes 5; then return 0; fi
    waiting_for 'the connections from before the last reload of the proxy to end' '' poll_old_proxies
    hint_proxy "$@"
}

# --- the clients of stand-ins ----------------------------------------------------------------------------------------
# Owns the rules that decide which of the two containers gets new connections. An open connection stays where it is.
#
# If the ports of a site take turns, each container publishes one of them, and a rule closes the one that must get no clients.
# Otherwise, rules translate the published ports and the second port, which the proxies prefer while it answers.
# A proxy should never reach both containers at one port: when one stops, Docker can delete the tracked connections of the other.
#
# The rules end with the stand-in or with a reboot, so clients then reach the regular container.

# The seconds in which the health checks of a proxy find an opened port.
DISCOVERY_SECONDS=3

# Sets SECOND_PORT and FIRST_PORT, and succeeds if the proxies use them in this way.
has_second_port() { # CONTAINER alternates|temporary
    find_stand_in_setting "$1" second && SECOND_PORT=$SETTING && read_second_port "$SECOND_PORT" && [ "$PORT_USAGE" = "$2" ]
}

reserve_other_port() { # CONTAINER
    has_second_port "$1" alternates || return 0
    OLD_PORT=$FIRST_PORT NEW_PORT=$SECOND_PORT
    if facts_of "$1" && publishes_port "${FACT[id]}" "$SECOND_PORT"; then OLD_PORT=$SECOND_PORT NEW_PORT=$FIRST_PORT; fi
    # Compose must not create the regular container at the port of its stand-in.
    record_site_port "$FIRST_PORT" "$OLD_PORT"
    mark_stand_in "$1" ports "$OLD_PORT $NEW_PORT"
    mark_stand_in "$1" holder "$HOLDER"
    change close_port "$NEW_PORT" || give_up_stand_in "$1" 'cannot get its port'
}

# The watcher can remove a rule at the same time, so this tries twice.
release_ports() { # CONTAINER
    find_stand_in_ports "$1" || return 0
    change open_ports "$OLD_PORT" "$NEW_PORT" 2>/dev/null || change open_ports "$OLD_PORT" "$NEW_PORT" ||
        die "the ports of $1 cannot be opened again. See: iptables -t mangle -S"
}

# Runs in the background, and gives the clients back if the stand-in ends by itself.
return_clients_after() { # CONTAINER, with the FACT of its stand-in
    trap '' HUP
    while stand_in_has "$1" serves && [ "$FILE_TEXT" = "${FACT[pid]}" ]; do
        if process_runs "${FACT[pid]}"; then
            pause 0.1
        elif find_stand_in_ports "$1"; then
            open_ports "$OLD_PORT" && hint_proxy "$ADDRESSES:$NEW_PORT:$OLD_PORT"
            return
        else
            remove_switch "$1/${FACT[id]}"
            return
        fi
    done
}

await_remote_proxies() { if find_stand_in_setting "$1" remote-checks; then pause "$DISCOVERY_SECONDS"; fi; } # CONTAINER

open_stand_in() { # CONTAINER, with the FACT of its stand-in
    progress switch "$1"
    say "  route the clients of $1 to its stand-in"
    mark_stand_in "$1" serves "${FACT[pid]}"
    (exec </dev/null >/dev/null 2>&1 4>&- 5>&- 7>&- 8>&- && change return_clients_after "$1") &
    if find_stand_in_ports "$1"; then
        change open_ports "$NEW_PORT" || give_up_stand_in "$1" 'cannot get its port'
        follow_switches "$ADDRESSES:$OLD_PORT:$NEW_PORT"
        report_text switches "$ADDRESSES:$OLD_PORT:$NEW_PORT"
    elif has_second_port "$1" temporary; then
        change add_switch "$1" < <(stand_in_setting "$1" port | sed -n "s/^$FIRST_PORT /$SECOND_PORT /p") || give_up_stand_in "$1" 'cannot get its ports'
        hint_proxy "$ADDRESSES:-:$SECOND_PORT"
    fi
}

# All proxies have to know the stand-in by now.
close_regular_container() { # CONTAINER
    if ! find_stand_in_ports "$1"; then
        facts_of "$STAND_IN$1"
        change add_switch "$1" < <(stand_in_setting "$1" port) || give_up_stand_in "$1" 'cannot get its ports'
        return
    fi
    stand_in_has "$1" serves
    # The watcher of a stand-in that has ended opens nothing any more.
    process_runs "$FILE_TEXT" || confirm_stand_in "$1"
    mark_stand_in "$1" alone
    change close_port "$OLD_PORT" || give_up_stand_in "$1" 'cannot get all clients'
    hint_proxy "$ADDRESSES:$OLD_PORT:$NEW_PORT"
}

lead_clients_back() { # CONTAINER
    if find_stand_in_ports "$1"; then
        stand_in_has "$1" serves || return 0
        release_ports "$1"
        # After a reboot, the regular container can have either port.
        stand_in_runs "$1" || return 0
        hint_proxy "$ADDRESSES:$NEW_PORT:$OLD_PORT"
        outlast_old_proxies "$ADDRESSES:$NEW_PORT:$OLD_PORT"
        await_remote_proxies "$1"
        unmark_stand_in "$1" serves
        change close_port "$NEW_PORT" || die "the clients of $1 cannot be led back from its stand-in. See: iptables -t mangle -S"
        hint_proxy "$ADDRESSES:$NEW_PORT:$OLD_PORT"
    else
        switch_rules "$1/" >/dev/null || return 0
        if has_second_port "$1" temporary; then
            change remove_switch_of_other_ports "$1/" "$SECOND_PORT"
            hint_proxy "$ADDRESSES:$SECOND_PORT:$FIRST_PORT"
        fi
        change remove_switch "$1/" || die "the clients of $1 cannot be led back from its stand-in. See: iptables -t nat -S"
    fi
    wait_for_requests "$1" "$STAND_IN$1"
}

# A proxy on another node that gets no hint uses its open connections until three checks have failed.
wait_for_requests() { # CONTAINER, the one of its two CONTAINERS that has lost the clients
    local seconds
    find_stand_in_setting "$1" drain
    seconds=${SETTING:-30}
    if find_stand_in_ports "$1" && find_stand_in_setting "$1" remote-checks; then seconds=$((seconds + SETTING + 5)); fi
    waiting_for "the open requests of $1 to end, for $seconds s at most" '' poll_connections "$2" "$seconds"
}

poll_connections() { # CONTAINER SECONDS
    local count until=$((SECONDS + $2))
    facts_of "$1" || return 0
    while count=$(count_connections "/proc/${FACT[pid]}/net/tcp"{,6}) && [ "$count" -gt 0 ]; do
        if [ "$SECONDS" -ge "$until" ]; then say "  note: after $2 s, ${1#"$STAND_IN"} still has open connections: $count" && return; fi
        pause 0.1
    done
}

# --- stand-ins: containers of the new version that start beside the regular ones -------------------------------------
# Owns their start, their health and their removal.

# Its compose file has variables for the image and for the host's side of its ports. Without a port, Docker chooses one.
# shellcheck disable=SC2086
create_stand_in() { # CONTAINER
    local image host=127.0.0.1:
    find_stand_in_folder "$1"
    find_image_name "$1" || return
    image=$IMAGE_NAME
    if find_pinned_tag "$1"; then image=$PINNED_TAG; fi
    if find_stand_in_ports "$1"; then host=$NEW_PORT; fi
    RANCHER_GEN_STAND_IN_IMAGE=$image RANCHER_GEN_STAND_IN_HOST=$host \
        run_with_secrets create_twin "$STAND_IN_FOLDER" -d $COMPOSE -p "$(project_of "stand-in_$1")"
}

# It fails if nothing has started. No client reaches the new container yet.
launch_stand_in() { # CONTAINER temporary|staying
    local told
    refuse_old_data "$1"
    refuse_lost_data "$1"
    if has_anonymous_volume "$1"; then die "a stand-in would lack the anonymous volume of $1"; fi
    if has_stand_in "$1"; then
        if is_needed_stand_in "$1"; then say "  note: $1 is not healthy, so its earlier stand-in stays" && return 1; fi
        end_stand_in "$1"
    fi
    progress start-stand-in "$1"
    say "  start a stand-in for $1"
    if [ -n "$DRY" ]; then return 1; fi
    create_folders
    give_volumes "$1"
    add_assets stand-in "$1"
    find_stand_in_folder "$1"
    change copy_stand_in_files "$1" || { end_stand_in "$1" && cannot_write "$STAND_IN_FOLDER"; }
    reserve_other_port "$1"
    if [ "$2" = temporary ] || ! start_successor "$1"; then
        change_quietly create_stand_in "$1" || give_up_stand_in "$1" "cannot start: $(tail -n3 <<<"$told" | without_secrets)"
    fi
    look_at "$STAND_IN$1"
    if has_anonymous_volume "$STAND_IN$1"; then
        give_up_stand_in "$1" "has an anonymous volume, which would go with the stand-in. Name it in \`volumes\`, or write \`update: stop-first\`"
    fi
}

# Sets FACT. A stand-in has no restart policy, so Docker knows nothing new while its process runs.
stand_in_runs() { # CONTAINER
    facts_of "$STAND_IN$1" || return
    if process_runs "${FACT[pid]}"; then return 0; fi
    look_at "$STAND_IN$1" || docker_cannot_tell
    facts_of "$STAND_IN$1" && [ "${FACT[running]}" = true ]
}

# It has the checks of this folder.
stand_in_is_well() { # CONTAINER SECONDS that it has to have run
    stand_in_runs "$1"
    find_stand_in_folder "$1"
    ETC=$HERE/installer HOLDER='' STEADY=$2 RANCHER_GEN_SECRETS=$STAND_IN_FOLDER/secrets.env looked_well "$STAND_IN$1" && [ "${FACT[running]}" = true ]
}

# Returns early if it ends.
observe_stand_in() { # CONTAINER SECONDS that it has to have run
    local until=$((SECONDS + $2))
    stand_in_runs "$1" || return 0
    while process_runs "${FACT[pid]}" && ! is_older "${FACT[started]}" "$2" && [ "$SECONDS" -le "$until" ]; do pause 0.05; done
}

poll_stand_in() { # CONTAINER SECONDS that it has to have run
    local until=$((SECONDS + PATIENCE))
    observe_stand_in "$@"
    until stand_in_is_well "$@"; do
        if [ "${FACT[running]}" != true ] || [ "$SECONDS" -ge "$until" ]; then return 1; fi
        # A probe takes CPU time from the application that starts.
        if is_older "${FACT[started]}" 2; then pause 0.3; else pause 0.1; fi
    done
}

await_stand_in() { # CONTAINER SECONDS that it has to have run
    WHY=''
    waiting_for "the new $1 to become healthy" '' poll_stand_in "$@" || give_up_stand_in "$1" "is not healthy: $WHY"
}

# The last check before the regular container stops. A version that got its clients at once is observed here.
confirm_stand_in() { # CONTAINER
    WHY=''
    observe_stand_in "$1" "$STEADY"
    unless_busy stand_in_is_well "$1" 0 || give_up_stand_in "$1" "has failed with its first clients: $WHY"
}

# Succeeds if only the stand-in can serve the clients.
is_needed_stand_in() { # CONTAINER
    { stand_in_has "$1" serves || switch_rules "$1/" >/dev/null; } && stand_in_runs "$1" && ! is_well "$1"
}

give_up_stand_in() { # CONTAINER REASON
    local lines
    if lines=$(container_log "$STAND_IN$1") && [ -n "$lines" ]; then
        echo "install.sh: the last lines of the new $1:" >&2
        printf %s "$lines" | without_secrets | sed 's/^/    /' >&2
    fi
    explain_blocked_connections "$1" >&2
    end_stand_in "$1"
    die "the new version of $1 $2. The old container was not changed, and has all clients"
}

end_stand_in() { # CONTAINER
    local seconds told
    progress remove-stand-in "$1"
    say "  remove the stand-in of $1"
    if [ -n "$DRY" ]; then return; fi
    lead_clients_back "$1"
    if docker_has container "$STAND_IN$1"; then
        seconds=$(stand_in_setting "$1" stop)
        waiting_for "the stand-in of $1 to stop" '' change_quietly docker stop -t "${seconds:-10}" "$STAND_IN$1"
        change_quietly docker rm -f "$STAND_IN$1" || die "the stand-in of $1 cannot be removed: $told"
    fi
    if find_stand_in_ports "$1"; then remove_draft "$1"; fi
    release_ports "$1"
    forget_stand_in "$1"
}

# Comes after the regular containers have passed their health checks.
end_stand_ins() {
    local name
    find_stand_ins
    for name in $WITH_STAND_INS; do is_held "$name" || end_stand_in "$name"; done
}

# --- stand-ins during an installation --------------------------------------------------------------------------------
# Owns their part in its phases. A stand-in of `--stand-in` has all clients already, and needs none of the first two.

# The containers that this run has closed to new clients.
CLOSED_CONTAINERS=''

close_replaced_containers() {
    local name
    if [ -n "$DRY" ] || [ -z "$HOLDER" ] || ! live; then return; fi
    find_stand_ins
    for name in $WITH_STAND_INS; do
        if ! is_own_stand_in "$name" || ! stand_in_has "$name" serves; then continue; fi
        close_regular_container "$name"
        CLOSED_CONTAINERS+=" $name"
    done
}

confirm_stand_ins() {
    local name
    for name in $CLOSED_CONTAINERS; do
        wait_for_requests "$name" "$name"
        confirm_stand_in "$name"
    done
}

# Compose must find one container for each service, and its port free.
settle_successors() {
    local name
    if [ -n "$DRY" ]; then return; fi
    find_stand_ins
    for name in $WITH_STAND_INS; do
        find_stand_in_ports "$name" || continue
        if ! stand_in_has "$name" stays; then
            # Either of them can be the first port.
            ports_alternate "$OLD_PORT" "$NEW_PORT" || ports_alternate "$NEW_PORT" "$OLD_PORT" || end_stand_in "$name"
        elif is_own_stand_in "$name" && is_held "$name"; then
            continue
        elif [[ "$CLOSED_CONTAINERS " == *" $name "* ]] || is_needed_stand_in "$name"; then
            # After a restart, the container mounts the assets at their usual place.
            if [ -e "$ETC/assets.list" ]; then run bash "$ETC/assets.sh" use; fi
            adopt_successor "$name"
        else
            end_stand_in "$name"
        fi
    done
}

# Compose then creates such a container at its first port.
leave_former_second_ports() {
    local site id
    find_moved_sites
    for site in $MOVED_SITES; do
        if ports_alternate "${site%=*}" "${site#*=}"; then continue; fi
        if id=$(container_with_port tcp "${site#*=}"); then report_text restarts "${NAME_OF[$id]}"; fi
        record_site_port "${site%=*}" "${site%=*}"
    done
}

# --- stand-ins that stay ---------------------------------------------------------------------------------------------
# Owns their creation, and the moment in which one becomes the regular container.
#
# Compose keeps a container whose labels have its project, its service and the hash of its definition. But it never creates
# a second one with these labels, and Docker cannot change them. So Compose creates a draft that never starts, and the
# stand-in is a copy of that draft with the right labels.
#
# The copy has the hash of the real definition, whose port is a variable. It has no restart policy until it takes over,
# so a reboot never starts a version that has failed.

# Only the containers of compose.yaml can start first.
REGULAR_PROJECT=rancher-gen-person

# It fails if the container needs a temporary stand-in after all, and reports the reason. Only the node can know these reasons.
start_successor() { # CONTAINER
    local told reason='' message='' image hashes start=(docker start "$STAND_IN$1")
    find_stand_in_ports "$1" || return 1
    find_stand_in_folder "$1"
    has_same_files "$1" || reason='files-change'
    if [ -n "$reason" ] || ! create_draft "$1" || ! copy_draft "$1"; then
        remove_draft "$1"
        report_row downgrades "$1" "$reason" "$message"
        return 1
    fi
    if [ -e "$HERE/installer/assets.list" ]; then start=(bash "$HERE/installer/assets.sh" start "$1"); fi
    change_quietly "${start[@]}" || give_up_stand_in "$1" "cannot start: $(tail -n3 <<<"$told" | without_secrets)" # never empty
}

# The next functions are the steps of `start_successor`, and work on its variables. A `reason` is an id from the manual's table.

create_draft() { # CONTAINER: sets `image` and `hashes`, or `reason`
    local pipe tagged
    create_new_networks
    find_image_name "$1"
    image=$IMAGE_NAME tagged=$IMAGE_NAME
    if find_pinned_tag "$1"; then tagged=$PINNED_TAG; fi
    mark_stand_in "$1" draft.yaml "services:
  $DRAFT:
    extends: {file: \"$HERE/compose.yaml\", service: \"$1\"}
    container_name: \"$DRAFT.$1\"
    image: \"$tagged\"
    depends_on: !reset []"
    # The two calls take equally long, so they run at the same time.
    exec {pipe}< <(change compose_with_draft "$1" config --hash '*' 2>/dev/null)
    change_quietly compose_with_draft "$1" up --no-start --no-deps "$DRAFT" ||
        reason='no-copy' message=$(tail -n1 <<<"$told" | without_secrets)
    IFS= read -rd '' -u "$pipe" hashes
    exec {pipe}<&-
    [ -z "$reason" ]
}

# Compose needs all networks of its file, and with `container-firewall` each new service brings one. If one cannot be
# created yet, the draft fails.
create_new_networks() {
    local unit=$HERE/systemd/$NETWORK told options
    if [ ! -e "$HERE/iptables/traffic.list" ] || cmp -s "$unit" "$UNITS/$NETWORK"; then return; fi
    change_quietly bash "$HERE/installer/guard.sh" networks
    while read -ra options; do
        change_quietly bash "$HERE/installer/containers.sh" create-network "${options[@]}" # never empty
    done < <(sed -n 's/^ExecStart=.* create-network //p' "$unit")
}

# The successor mounts the installed files, so these have to be those of its version.
has_same_files() { # CONTAINER
    local copy
    if [[ "${PUT[*]-} ${DROP[*]-}" == *"$ETC/files/$1/"* ]]; then return 1; fi
    if [ ! -e "$STAND_IN_FOLDER/prepare.sh" ]; then return 0; fi
    change_quietly run_with_secrets bash "$STAND_IN_FOLDER/prepare.sh" || give_up_stand_in "$1" "cannot start: $(tail -n3 <<<"$told" | without_secrets)"
    for copy in "$STAND_IN_FOLDER/secrets/$STAND_IN"*; do
        [ ! -e "$copy" ] || has_secret_file "${copy##*/"$STAND_IN"}" "$copy" || return 1
    done
}

# shellcheck disable=SC2016,SC2086 # the inner bash expands the text in single quotes
compose_with_draft() { # CONTAINER ARGUMENTS
    find_encoded_secrets
    run_with_secrets bash -ac 'for file in "$0" "$1"; do [ ! -e "$file" ] || . "$file"; done; export "$2"; exec "${@:3}"' \
        "$ENCODED_SECRETS" "$STAND_IN_FOLDER/secrets/encoded.env" "$PORT_VARIABLE$FIRST_PORT=$NEW_PORT" \
        $COMPOSE -p "$DRAFT-$NEW_PORT" --project-directory "$ETC" -f "$HERE/compose.yaml" -f "$STAND_IN_FOLDER/draft.yaml" "${@:2}"
}

copy_draft() { # CONTAINER: sets `reason` if it fails
    local name value draft_hash='' regular_hash='' code=0
    while read -r name value; do
        if [ "$name" = "$DRAFT" ]; then draft_hash=$value; elif [ "$name" = "$1" ]; then regular_hash=$value; fi
    done <<<"$hashes"
    read_blueprint "$DRAFT.$1"
    if [[ -z $regular_hash || ${BLUEPRINT[hash]} != "$draft_hash" ]]; then
        reason='old-compose'
    elif [[ ${BLUEPRINT[body]} != *"\"HostPort\":\"$NEW_PORT\""* ]]; then
        reason='fixed-port'
    elif [[ ! ${BLUEPRINT[log_driver]} =~ ^(json-file|local|none)$ ]]; then
        reason='log-driver' message="Docker's default is ${BLUEPRINT[log_driver]}"
    fi
    [ -z "$reason" ] || return 1

    edit_blueprint com.docker.compose.project "$REGULAR_PROJECT"
    edit_blueprint com.docker.compose.project.config_files "$ETC/compose.yaml"
    edit_blueprint com.docker.compose.service "$1"
    edit_blueprint com.docker.compose.config-hash "$regular_hash"
    mark_stand_in "$1" stays "${BLUEPRINT[policy]}"
    save_stand_in_marks "$1"
    # A container keeps the name by which its image was found. The tag goes back at once, because a reboot would follow it.
    if find_image "$image" && [ "$IMAGE_ID" != "${BLUEPRINT[image_id]}" ]; then
        local BORROWED_TAG=("$IMAGE_ID" "$image")
        add_tag "${BLUEPRINT[image_id]}" "$image"
    fi
    change_quietly create_from_blueprint "$STAND_IN$1" "$image" || code=1
    return_tag
    if [ "$code" = 0 ]; then return; fi
    reason='no-copy' message=$(tail -n1 <<<"$told" | without_secrets)
    change_quietly docker rm -fv "$STAND_IN$1" || stop_if_unreached "$told"
    unmark_stand_in "$1" stays
    return 1
}

remove_draft() { # CONTAINER
    local told
    change_quietly docker rm -fv "$DRAFT.$1" || stop_if_unreached "$told"
}

# job.sh relies on this order after a reboot: the stand-in counts as soon as it has a restart policy.
adopt_successor() { # CONTAINER
    local told policy
    progress replace "$1"
    say "  replace $1 with its stand-in"
    stand_in_has "$1" stays && policy=$FILE_TEXT
    find_stand_in_ports "$1"
    stand_in_runs "$1" || give_up_stand_in "$1" "has ended with exit code ${FACT[code]}"
    if facts_of "$1"; then
        waiting_for "the old $1 to stop" '' change_quietly docker stop "$1" || die "the old $1 cannot be stopped: $told"
    fi
    find_stand_in_setting "$1" port
    record_site_port "${SETTING%% *}" "$NEW_PORT"
    change_quietly docker update "--restart=$policy" "$STAND_IN$1" || die "the new $1 cannot get its restart policy: $told"
    # After an interruption, either can be gone already.
    change_quietly docker rm "$1" "$DRAFT.$1" || only_lacks "$told" || die "the old $1 cannot be removed: $told"
    change_quietly docker rename "$STAND_IN$1" "$1" || die "the new $1 cannot get its name: $told"
    follow_sites
    FACTS[$1]=${FACTS[$STAND_IN$1]} FACTS[$STAND_IN$1]=''
    release_ports "$1"
    forget_stand_in "$1"
}

# --- install.sh --backup ---------------------------------------------------------------------------------------------
# Owns the steps of `rancher-gen restore`.

backup_action() { # ACTION OPERANDS
    local told
    if ! live; then die "--backup is for the running host, without --root"; fi
    right_host
    if [ "${1-}" = stop ]; then stop_clients "${@:2}" && return; fi
    if [ "${1-}" = resume ]; then resume_backups "${@:2}" && return; fi
    [[ ${2-/} != */* && -e $HERE/backups/$2/backup.conf ]] || die "--backup needs an action, and a service of $NODE with backups"
    case $1/$# in
    list/2) load_secrets && list_backups "$2" ;;
    search/2) load_secrets && search_backups "$2" ;;
    stage/3) stage_backup "$2" "$3" ;;
    copy/3) start_copy_of_backup "$2" "$3" ;;
    aside/2) report_aside "$2" ;;
    spans/2) load_secrets && list_spans "$2" ;;
    locales/2) load_secrets && check_locales "$2" ;;
    room/2) load_secrets && check_room_of_member "$2" ;;
    halt/2) control_member stop "$2" ;;
    renew/2) load_secrets && forget_aside "$2" && renew_member "$2" ;;
    receive/2) call_backup "the file for $2" receive "$2" || die "$told" ;;
    freeze/2) load_secrets && make_last_dump "$2" ;;
    begin/2) begin_restore "$2" ;;
    end/2) end_restore "$2" ;;
    replace/3 | load/3 | exchange/3)
        if [ -n "$DRY" ]; then return; fi
        load_secrets
        pause_jobs
        # The weekly check uses the same folders.
        is_staged "$2" "$3" || die "the scratch copy of $2 is gone, and its data was not changed"
        case $1 in
        load) load_backup "$2" ;;
        exchange) exchange_member "$2" ;;
        *) replace_data "$2" ;;
        esac
        ;;
    *) usage ;;
    esac
}

backup_option() { # WORDS
    local words=()
    read -ra words <<<"$1"
    backup_action ${words[@]+"${words[@]}"}
}

# --- install.sh --database -------------------------------------------------------------------------------------------
# Owns the requests for the member of a database with `placement`, apart from those of a restore.

database_option() { # WORDS
    local action name operand
    if ! live || [ -n "$DRY" ]; then die "--database is for the running host, without --root and --dry-run"; fi
    read -r action name operand <<<"$1"
    [[ $name != */* && -n $(process_setting "$HERE" "$name" database) ]] || die "--database needs an action, and a database with data on $NODE"
    load_secrets
    case $action in
    lead) call_member "$name" "$name to take the lead" take-lead ${operand:+"$operand"} ;;
    renew) renew_member "$name" ;;
    found) found_from_member "$name" "${operand:?}" ;;
    copy) start_copy_of_member "$name" "${operand:?}" ;;
    *) usage ;;
    esac
}

# --- install.sh --drain, --undrain and --follow ----------------------------------------------------------------------
# Owns the check of their operands.

# shellcheck disable=SC2086 # addresses
drain_option() { # ADDRESS,ADDRESS SECONDS
    local address until
    if ! live || [[ ! ",$*" =~ ^(,[0-9]+(\.[0-9]+){3})+\ (0|[1-9][0-9]*)$ ]]; then usage; fi
    if [ "$ACTION" = undrain ]; then
        undrain_nodes "$2" ${1//,/ }
        return
    fi
    for address in ${1//,/ }; do drain_node "$address" "$2"; done
    if [ -n "$DRY" ]; then return; fi
    # The sessions of all targets end at the same time.
    until=$((SECONDS + $2))
    for address in ${1//,/ }; do
        if is_drained "$address"; then wait_for_sessions "$address" "$((until > SECONDS ? until - SECONDS : 0))"; fi
    done
}

# shellcheck disable=SC2086 # switches
follow_option() { # ADDRESS:OLD-PORT:NEW-PORT, with commas between them. Without any, it only waits for the end of a reload
    if ! live || [[ -n $1 && ! ",$1" =~ ^(,[0-9]+(\.[0-9]+){3}(:[0-9]+){2})+$ ]]; then usage; fi
    if [ -z "$DRY" ]; then follow_switches ${1//,/ }; fi
}

# --- the way back ---------------------------------------------------------------------------------------------------
# Owns the return of the containers that were taken over.

# --uninstall keeps a container with an anonymous volume. Here its name and its networks have to become free.
remove_own_containers() {
    local id volume
    for id in ${OWN[@]+"${OWN[@]}"}; do
        for volume in $(anonymous_volumes "${NAME_OF[$id]}"); do say "  note: the anonymous volume of ${NAME_OF[$id]} stays as $volume"; done
        run docker rm -f "${NAME_OF[$id]}"
    done
    remove_network
}

# Prints each folder or volume that a taken-over container writes to, and each one that has replaced an anonymous volume.
data_of_old_containers() {
    local row id volume folder
    for row in ${THEIR_DATA[@]+"${THEIR_DATA[@]}"}; do
        IFS=$US read -r id volume folder _ <<<"$row"
        if is_recorded container "$id"; then echo "${volume:-$folder}"; fi
    done
    copied_targets
}

# Each step can be repeated. A failure does not keep the other containers from starting.
hand_back() {
    local fields=() failed='' is_partly_removed='' removed
    if ! live; then die "--hand-back is for the running host, without --root"; fi
    is_recorded container || is_recorded network || die "nothing was taken over on this host, so there is nothing to hand back"
    engine_answers || die "Docker does not answer, and nothing was changed"
    removed=$(removed_containers | paste -sd' ')
    if [ -n "$removed" ] && refuses removed-containers; then
        die "these old containers were removed, so nothing was changed: $removed. To uninstall $NODE anyway, and create them again with Compose yourself, add --accept removed-containers"
    fi
    read_containers
    refuse_moved_data < <(data_of_old_containers)
    if has_list; then
        installed_here
        (uninstall_all) || is_partly_removed=yes
        read_installed
        [[ -z $is_partly_removed || -z $INSTALLED_MODE ]] || die "the services of $NODE could not be removed, so the old containers stay stopped"
    fi
    progress hand-back
    say "$NODE: hand-back"
    read_containers
    [ -n "$DRY" ] || remove_own_containers
    while IFS=$US read -ra fields; do
        case ${fields[0]} in
        network)
            docker_has network "${fields[1]}" || (run docker network create "${fields[@]:2}" "${fields[1]}") || failed=yes
            ;;
        member)
            if [[ -z ${NAME_OF[${fields[2]}]-} || " $(members_of "${fields[1]}") " == *" ${fields[2]} "* ]]; then continue; fi
            (run docker network connect "${fields[@]:3}" "${fields[1]}" "${NAME_OF[${fields[2]}]}") || failed=yes
            ;;
        copied | former) say "  note: ${fields[3]} gets the data that it had at the take-over. Later changes are in $(place_of "${fields[1]}")" ;;
        esac
    done < <(take_over_records)
    while IFS=$US read -ra fields; do
        if [ "${fields[0]}" = container ]; then (restore_container "${fields[@]:1}") || failed=yes; fi
    done < <(take_over_records)
    [ -z "$failed" ] || die "the hand-back is not complete. Correct the cause, then run this again: $HERE/install.sh --hand-back"
    if [ -n "$DRY" ]; then return; fi
    forget_way_back
    forget_folder
    change rmdir --ignore-fail-on-non-empty "$STATE"
    report changed true
    say "$NODE: done. The services and the firewall of the topology are removed"
}

restore_container() { # ID NAME POLICY RUNNING
    if [ -z "${NAME_OF[$1]-}" ]; then
        say "  still to do: the container $2 was removed, so create it again: \`docker compose up -d\` in the folder of its project"
        return
    fi
    if [ "${NAME_OF[$1]}" != "$2" ]; then run docker rename "${NAME_OF[$1]}" "$2"; fi
    run docker update --restart="$3" "$2"
    if [ "$4" = true ]; then run docker start "$2"; fi
}

# --- install.sh --fetch, --layers, --load and --save -----------------------------------------------------------------
# Owns the way of images into and out of Docker. Built images travel without a name, so no tag moves before its containers change.

# A new node gets Docker first.
report_layers() {
    local layers
    right_host
    if ! engine_answers; then
        install_kernel_modules
        mount_disk
        install_engine
        start_engine
    fi
    discard_cut_transfer
    while read -r layers; do
        if [[ $layers == '['* ]]; then report_item layers "$layers"; fi
    done < <(layers_of_images)
}

# With the image store of containerd, `docker load` succeeds although layers are missing.
load_build() { # IMAGE BUILD
    local told id
    # The standard input is the archive.
    begin_transfer </dev/null
    change_quietly docker load -q || fail_transfer "the image $1 cannot be loaded, and no service was changed: $told"
    if [ -n "$DRY" ]; then return; fi
    id=$(sed -n 's/^Loaded image ID: //p' <<<"$told" | head -n1)
    [ -n "$id" ] || fail_transfer "the image $1 cannot be loaded, and no service was changed: $told"
    read_images "$id"
    if [[ $told == *'Error unpacking'* ]] || ! find_build "$2" || ! has_all_layers "$id"; then
        change docker rmi "$id" >/dev/null 2>&1
        fail_transfer "the image $1 has not arrived as the build ${2:0:12}, and no service was changed. Docker said: $told"
    fi
    end_transfer "$id"
    keep_build "$1" "$IMAGE_ID"
}

save_build() { # BUILD
    local IMAGE_ID
    { look_at_builds && find_build "$1"; } || die "$NODE does not have the build ${1:0:12}"
    print_image "$IMAGE_ID" || die "the build ${1:0:12} cannot be sent from $NODE"
}

# Docker cannot pull a tag without moving it, so the tag moves back at once.
fetch_image() { # IMAGE
    local tagged='' fetched='' told
    if ! live || [ -n "$DRY" ]; then die "--fetch is for the running host, without --root and --dry-run"; fi
    right_host
    [[ "${CONTAINERS[*]-} " == *" $1 "* ]] || die "no container of $NODE has the image $1"
    engine_answers || die "Docker does not answer on $NODE, so $1 cannot be fetched"
    load_secrets
    begin_transfer "$1"
    keep_running_builds
    if find_image "$1"; then tagged=$IMAGE_ID && keep_build "$1" "$tagged"; fi
    progress pull "$1"
    say "  docker pull $1"
    # A lost connection must not end this run while the tag is moved.
    trap '' HUP PIPE
    waiting_for "the image $1" '' change pull_like "$1" "$1" || cannot_pull "$1"
    # Without an answer nothing changes any more, so the tag goes back before the other questions.
    if try_docker inspect --type=image -f '{{.Id}}' "$1"; then fetched=$ANSWER; fi
    if [ -n "$tagged" ] && [ "$tagged" != "$fetched" ]; then add_tag "$tagged" "$1"; fi
    [ -n "$fetched" ] || cannot_pull "$1"
    end_transfer "$fetched"
    read_images "$fetched"
    keep_build "$1" "$fetched"
    if [[ -z $tagged && $1 != *@* ]]; then change_quietly docker rmi "$1"; fi
    report fetched "\"${BUILD_OF[$fetched]}\""
    say "$NODE: the registry has the build ${BUILD_OF[$fetched]:0:12} of $1"
    report_builds
}

# --- install.sh without an action, and the actions that do a part of it ---------------------------------------------
# Owns the order of the phases of an installation, and of the actions that do a part of it.

install_node() { refuse_missing_disk_of_docker && install_all; }

# The phases are in changes/phases.sh, and share these variables.
install_all() {
    local firewall='' names before
    # Jobs come first, because a service must not get its new version before its job has succeeded.
    run_due_jobs
    # The proxies have left these containers a moment ago. Their last requests end during the next steps.
    close_replaced_containers
    # Whatever can refuse comes before the first change of a file or a service.
    prepare
    require_mesh
    hold_waiting
    refuse_wrong_data
    # A version that fails with its first clients is never installed.
    confirm_stand_ins
    announce_installation
    # Nothing else changes before somebody has seen that the new rules let them in.
    if stops_for_confirmation; then return 0; fi
    # Before the units are enabled, so that old and new containers never start together after a reboot.
    take_over
    update_files
    if ! live; then
        finish_image
        return
    fi
    # Only the state from before the change tells which containers were replaced.
    if [ -z "$DRY" ]; then note_state_before_change; fi
    # A service needs its folders, certificates and images at its start.
    provide_for_services
    change_services
    if [ -n "$DRY" ]; then return; fi
    await_services
    # Stand-ins, old assets and the earlier folder are needed until the new version is healthy.
    settle_healthy_version
    still_to_do
}

confirm_all() {
    if ! live; then die "--confirm is for the running host, without --root"; fi
    if waits_for_confirmation; then
        recall_options
        say "$NODE: firewall"
        progress confirm-firewall
        say "  firewall.sh confirm"
        # It refuses a firewall that was taken back.
        change bash "$FIREWALL" confirm >/dev/null 2>&1 ||
            die "too late: the earlier firewall is loaded again. Nothing else was changed. Run $HERE/install.sh again, and confirm in time"
    fi
    install_all
}

# The firewall of an installed node allows this folder's connections too, before this folder is installed.
open_all() {
    if [ ! -e "$FIREWALL" ] || [ ! -e "$HERE/iptables/firewall.sh" ]; then
        say "$NODE: no firewall is installed here, so nothing has to be opened"
        return
    fi
    right_host
    plan
    if ! firewall_changes; then say "$NODE: the firewall has these rules already" && return; fi
    progress load-firewall
    run bash "$HERE/iptables/firewall.sh" open
}

restart_all() {
    local name names
    right_host
    choose_mode
    plan
    HELD=$ON_HOLD
    leave_out_held
    if changed; then die "this folder is not installed yet. Run $HERE/install.sh first"; fi
    find_outdated
    names=$OUTDATED
    if [ -z "$names" ]; then say "$NODE: nothing to do"; fi
    for name in $names; do
        remember_addresses
        progress restart "$name"
        run docker restart "$name"
        if [ -n "$DRY" ]; then continue; fi
        wait_until_healthy "$name"
        report changed true
        say "$NODE: $name was restarted and is healthy"
    done
    if [ -n "$DRY" ]; then return; fi
    # shellcheck disable=SC2046,SC2086
    wait_until_healthy $PROCESSES $STARTED_CONTAINERS
    forget_addresses
    end_stand_ins
    forget_former_connections
    if [ -z "$HELD" ]; then keep_folder healthy; fi
    find_outdated
    record_restarts
}

# After a failed deployment, a healthy container would read untested files at its next start.
restore_files() { # NAMES with commas
    local name path healthy lines=() staged=() broken=''
    was_healthy || return 0
    choose_mode
    find_outdated
    for name in ${1//,/ }; do
        if [[ " $OUTDATED " != *" $name "* ]]; then
            if is_well "$name"; then continue; fi
            broken+=" $name"
        fi
        while IFS=$TAB read -r _ _ path; do
            healthy=$(kept_file "$path")
            if [ ! -e "$healthy" ] || [ ! -e "$ETC/$path" ] || cmp -s "$healthy" "$ETC/$path"; then continue; fi
            staged+=("$healthy$TAB$ETC/$path") lines+=("$(digest "$healthy")  $ETC/$path")
        done < <(grep -sF "${TAB}files/$name/" "$HERE/installer/files.list")
    done
    if [ -z "${staged[*]-}" ]; then return; fi
    read_list
    write_list "${LIST_LINES[@]}" "${lines[@]}" # never empty
    stage_all "${staged[@]}"                    # never empty
    put_staged "${staged[@]}"                   # never empty
    for name in $broken; do attempt docker restart "$name"; done
    report changed true
}

# Without a deployment, this node runs its own jobs first. Each part is a subshell, because it makes a plan of its own.
run_due_jobs() {
    local name job node
    if [ -n "$BEFORE_JOBS" ] || ! live || [ ! -e "$HERE/installer/job.sh" ]; then return; fi
    if [ -z "$FOLDER_JOBS" ] && [ ! -s "$HERE/installer/waits.list" ]; then return; fi
    if [ -n "$DRY" ]; then
        if [ -n "$JOB_OPTION" ]; then return; fi
        for name in $(due_jobs); do say "$NODE: run the job $name" && report_text due-jobs "$name"; done
        return
    fi
    right_host
    record_successes_elsewhere
    if [ -n "$JOB_OPTION" ]; then return; fi
    # A new service can wait. An installed one would keep its old version, and this run would still succeed.
    while read -r name job node; do
        if [ "$node" != "$NODE" ] && exists_here "$name"; then die "nothing was changed: $(awaits "$name" "$job" "$node")"; fi
    done < <(open_waits)
    for job in $(due_jobs); do
        if open_waits | cut -d' ' -f1 | grep -qxF -- "$job" || data_missing_for "$job" >/dev/null; then continue; fi
        if ! servers_are_well "$job"; then
            (trap 'rm -rf "$FILLED_FILES"' EXIT && BEFORE_JOBS=yes install_all) || exit 1
            if waits_for_confirmation; then exit 0; fi
            read_installed
        fi
        (trap 'rm -rf "$FILLED_FILES"' EXIT && job_all "$job") || exit 1
        read_installed
    done
}

servers_are_well() { # JOB
    local name
    is_installed || return 1
    # The servers have to move to the networks of the job first.
    if [ -e "$HERE/iptables/traffic.list" ]; then [ -e "$ETC/iptables/traffic.list" ]; else [ ! -e "$ETC/iptables/traffic.list" ]; fi || return 1
    # The installation can be the repair of Docker.
    if [ -n "$COMPOSE" ] && ! engine_answers; then return 1; fi
    # Before a take-over, an old container can have the name of a server.
    [ -z "$TAKES_OVER" ] || (choose_mode && check_neighbours && ! takes_over_now) >/dev/null 2>&1 || return 1
    for name in $(job_field "$1" 4); do is_well "$name" || return 1; done
}

pull_all() {
    prepare
    report_builds
}

revert_firewall() { if waits_for_confirmation; then run bash "$FIREWALL" way-back && report changed true; fi; }

# --- install.sh --job and --run --------------------------------------------------------------------------------------
# Owns the order of a job's run.

# Runs a job of this folder if it is due, and installs nothing else.
job_all() { # JOB
    local job node service
    if ! live; then die "--job is for the running host, without --root"; fi
    [ "$(job_field "$1" 3)" = once ] || die "$NODE has no job $1 without a schedule"
    if job_is_running "$1" && [ -z "$DRY" ]; then
        announce_wait "the job $1, which is still running" "$(job_remedy "$1")"
        while job_is_running "$1"; do sleep 1; done
    fi
    if ! is_due "$1"; then say "$NODE: this version of the job $1 has succeeded already" && return; fi
    if [ -n "$DRY" ]; then say "$NODE: run the job $1" && return; fi
    is_installed || die "the job $1 needs an installed node. Run $HERE/install.sh --hold first"
    read -r _ job node < <(open_waits | awk -v name="$1" '$1 == name') && die "$(awaits "$1" "$job" "$node")"
    prepare
    refuse_old_data "$1"
    refuse_lost_data "$1"
    if service=$(data_missing_for "$1"); then die "the job $1 cannot run: $(why_held_back "$service")"; fi
    if takes_over_now; then die "the job $1 cannot run before the take-over. Run $HERE/install.sh --hold first"; fi
    say "$NODE: job $1"
    open_for_new_containers
    await_servers "$1"
    # Otherwise guard.sh would refuse the folders that --leave has given up.
    forget_former_identities
    install_job "$1"
    borrow_tag "$1"
    start_job "$1"
}

run_now() { # JOB
    if ! live; then die "--run is for the running host, without --root"; fi
    right_environment
    has_line "$INSTALLED_JOBS" "$1" || die "the job $1 is not installed on $NODE"
    if [ -n "$DRY" ]; then say "$NODE: run the job $1" && return; fi
    if job_is_running "$1"; then say "  note: $1 is running already, so this waits for that run"; fi
    # A long run must not hold up an installation.
    exec 8>&-
    start_job "$1"
}

# --- install.sh --logins ---------------------------------------------------------------------------------------------
# Owns the order in which sshd is restricted to keys. Only a deployment or the playbook does that, because they can prove a new login.

LOGINS_TIMER=rancher-gen-logins

# Sets RELOAD_OF_SSHD to a command. It also starts an sshd that has ended, unless a socket does that.
find_reload_of_sshd() {
    local unit=sshd.service verb=try-reload-or-restart
    # Debian has sshd only as an alias, and only while the unit is enabled.
    if [ "$(property ssh.service LoadState)" = loaded ]; then unit=ssh.service; fi
    if unit_is_active "${unit%.*}.socket"; then
        # At a reload, Debian's sshd cannot take the socket's port again, and ends. Sessions outlive a restart.
        verb=try-restart
    elif unit_is_enabled "$unit"; then
        verb=reload-or-restart
    fi
    RELOAD_OF_SSHD=(systemctl "$verb" "$unit")
}

reload_sshd() {
    run "${RELOAD_OF_SSHD[@]}" # never empty
    # The signal returns at once. sshd then starts anew, and refuses connections for a moment.
    sleep 2
}

stop_return_of_passwords() {
    change systemctl stop "$LOGINS_TIMER.timer" 2>/dev/null
    reset_failed_units "$LOGINS_TIMER.service"
}

restrict_logins() {
    stop_return_of_passwords
    schedule_return_of_passwords "$LOGINS_TIMER" "${RELOAD_OF_SSHD[@]}" # never empty
    write_unconfirmed_logins
    # sshd would end at a reload with wrong settings.
    run sshd -t
    reload_sshd
}

confirm_logins() {
    # This comes first, so that the timer still ends a change that is of no use.
    sshd_accepts_passwords
    case $? in
    0) if has_unconfirmed_logins; then die "$(describe_passwords '')"; fi ;;
    2) die "$UNKNOWN_PASSWORDS" ;;
    esac
    stop_return_of_passwords
    has_unconfirmed_logins || die "too late: sshd has its earlier settings again"
    write_confirmed_logins
}

revert_logins() {
    forget_unconfirmed_logins
    if sshd -t 2>/dev/null; then reload_sshd; fi
    stop_return_of_passwords
}

logins_action() { # WORK
    local work=$1
    if ! live || [ -n "$DRY" ]; then die "--logins is for the running host, without --root and --dry-run"; fi
    right_host
    find_reload_of_sshd
    case $work in
    restrict) restrict_logins ;;
    confirm) confirm_logins ;;
    revert) revert_logins ;;
    *) usage ;;
    esac
}

# --- maintenance of the installed version ---------------------------------------------------------------------------
# Owns the updates of the system, the reboot, and restarts on request.

# The topology names the version of Docker, and the rendered files depend on it. Source: apt_preferences(5).
apt_preferences() {
    local of_docker='Package: docker-ce docker-ce-cli docker.io docker-cli'
    cat /etc/apt/preferences 2>/dev/null
    if [ -z "$COMPOSE" ]; then return; fi
    printf '\n%s\nPin: version /%s/\nPin-Priority: %s\n' "$of_docker" "^([0-9]+:)?${ENGINE//./[.]}([^0-9]|\$)" 500 "$of_docker" . 1
}

upgrade_packages() {
    if ! command -v apt-get >/dev/null 2>&1; then
        "$(command -v dnf || echo yum)" -y upgrade ${COMPOSE:+'--exclude=docker-ce*'}
        return
    fi
    apt_preferences >"$HERE.preferences"
    # An interrupted run leaves packages unconfigured. A new kernel is a new package.
    DEBIAN_FRONTEND=noninteractive dpkg --force-confold --configure -a && apt_get -q update -o APT::Update::Error-Mode=any &&
        apt_get -q upgrade --with-new-pkgs -o Dpkg::Options::=--force-confold -o "Dir::Etc::Preferences=$HERE.preferences"
}

upgrade_system() {
    local told
    progress upgrade
    say "  install the updates of the system"
    if ! waiting_for 'the package manager' '' change_quietly upgrade_packages </dev/null; then
        tail -n 12 <<<"$told" | sed 's/^/    /' >&2
        die "the updates cannot be installed, so this node was not rebooted. Check its disk, and whether it reaches its package repositories"
    fi
    change rm -f "$HERE.preferences"
    report_reboot_need
}

poll_job_end() { while job_is_running "$1"; do sleep 1; done; } # JOB

wait_for_running_jobs() {
    local name
    for name in $INSTALLED_JOBS; do waiting_for "the job $name to end" "$(job_remedy "$name")" poll_job_end "$name"; done
}

wait_for_installed() {
    waiting_for 'the end of the boot' '' poll_boot
    find_installed_servers
    # shellcheck disable=SC2086
    wait_until_healthy $SERVERS
}

# Containers that a unit supervises stop and start together.
restart_in_turn() { # NAMES of containers and processes
    local name unit restarted=''
    for name; do
        if is_process "$name"; then
            hand_over_lead "$name"
            progress restart "$name"
            run systemctl restart --no-block "$(process_setting "$ETC" "$name" unit)"
        else
            has_line "$PRESENT_CONTAINERS" "$name" || die "$name is not installed here"
            facts_of "$name" || die "the container $name does not exist. To create it: $(command_to_install_again)"
            unit=$(supervisor_of "$name")
            remember_addresses
            if [ -z "$unit" ]; then
                progress restart "$name"
                run docker restart "$name"
            elif ! has_line "$restarted" "$unit"; then
                control restart "$unit"
                restarted+=$'\n'$unit
            fi
        fi
        wait_until_healthy "$name"
        if has_stand_in "$name"; then end_stand_in "$name"; fi
    done
    forget_addresses
}

maintain() { # WORK
    local names
    if ! live || [ -n "$DRY" ]; then die "--maintain is for the running host, without --root and --dry-run"; fi
    right_host
    # An updated package restarts its service.
    # shellcheck disable=SC2086
    if [[ $1 == upgrade || $1 == reboot=* ]]; then hand_over_lead $INSTALLED_PROCESSES; fi
    case $1 in
    due) mark_reboot_due ;;
    jobs) wait_for_running_jobs ;;
    upgrade) upgrade_system ;;
    reboot=[1-9] | reboot=[1-9][0-9]) reboot_after "${1#*=}" ;;
    rebooting) is_rebooting || die "systemd has refused the reboot. To see why, run there: journalctl -e; systemd-inhibit --list" ;;
    look) report_health || true ;;
    wait) wait_for_installed ;;
    restart=?*) IFS=, read -ra names <<<"${1#*=}" && restart_in_turn "${names[@]}" ;; # never empty
    *) usage ;;
    esac
}

# --- install.sh --members --------------------------------------------------------------------------------------------
# Owns the requests of `rancher-gen deploy` that change the members of a host process.

members_option() { # WORDS
    local action name member address
    if ! live || [ -n "$DRY" ]; then die "--members is for the running host, without --root and --dry-run"; fi
    read -r action name member address <<<"$1"
    if [[ $name == */* || ($action != *-key && -z $name) ]]; then usage; fi
    case $action in
    add | promote | remove) change_member "$name" "$action" "$member" "${address:?}" ;;
    stop) stop_member "$name" ;;
    reset) set_member_data_aside "$name" ;;
    join) record_applied "$name" join.env "$(cat)" ;;
    export-key) export_member_key ;;
    import-key) import_member_key ;;
    *) usage ;;
    esac
}

# --- install.sh --send, --receive, --checksum, --moved and --resume --------------------------------------------------
# Owns the copy of data, and the checks before and after it. Only incomplete copies are deleted.

print_checksum() { # FOLDER|VOLUME
    local path sum
    path=$(path_of "$1") || exit 1
    sum=$(checksum "$path") || die "$path could not be read"
    report checksum "\"$sum\""
    say "$sum"
}

# With --dry-run, it only checks that the data can be sent, and reports its size in KiB.
send_data() { # FOLDER|VOLUME
    local path users name
    path=$(path_of "$1") || exit 1
    [ -d "$path" ] || die "$path is not a folder on $NODE"
    if [ -n "$(state_of_copy "$1")" ] && ! is_claimed "$1"; then die "$NODE does not have the newest data in $(place_of "$1")"; fi
    if [ -n "$DRY" ]; then
        users_of "$path" >/dev/null
        report size "$(du -sk "$path/" 2>/dev/null | cut -f1)"
        return
    fi
    # The standard output is for the archive.
    {
        pause_jobs
        users=$(users_of "$path" "$(claims | cut -f2)") || exit 1
        for name in $users; do
            # Its stop removes a one-off container, so nothing could start it again.
            if ! is_one_off "$name"; then add_stopped_user "$name" "$1"; fi
        done
        with_installed_clients remember_addresses
        # shellcheck disable=SC2086
        control_users stop $users
        add_sent "$(fingerprint "$path")" "$1"
    } >&2
    tar -C "$path" "${ATTRIBUTES[@]}" --sparse --anchored --exclude=./lost+found -cf - . || die "$path could not be read" # never empty
}

# Reports the file system that a folder is on or would be on, with its free KiB.
report_room() { # PATH [partial]
    local place=$1 free mount
    while [ ! -e "$place/" ]; do place=${place%/*}; done
    read -r free mount < <(df -k --output=avail,target "$place/" | tail -n1)
    # A new copy replaces an incomplete one.
    if [ -n "${2-}" ]; then free=$((free + $(du -sk "$1/" | cut -f1))); fi
    report room "[$(json "$mount"),$free]"
}

# With --dry-run, it only checks that the data can be received, and reports the room for it.
receive_data() { # FOLDER|VOLUME
    local path users is_partial='' earlier='' owners=--numeric-owner
    if [[ $1 != /* ]] && ! docker_has volume "$1"; then
        run docker volume create --name "$1"
        if [ -n "$DRY" ]; then
            path=$(docker_setting DockerRootDir)
            report_room "${path:-/var/lib/docker}/volumes"
            return
        fi
    fi
    { path=$(path_of "$1") && users=$(users_of "$path"); } || exit 1
    [ -z "$users" ] || die "a service on $NODE uses $1 already"
    if [ ! -d "$path" ]; then
        [ ! -e "$path" ] || die "$path is not a folder on $NODE"
    elif [ "$(state_of_copy "$1")" = partial ] && ! is_claimed "$1"; then
        is_partial=yes
    elif has_files "$path"; then
        earlier=$path.before-$(date +%Y-%m-%d-%H%M%S)
        # The folder can be a file system of its own, which has no other name.
        if mountpoint -q "$path"; then die "$path has other data: move it away"; fi
    fi
    if [ -n "$DRY" ]; then report_room "$path" "$is_partial" && return; fi
    pause_jobs
    if [ -n "$is_partial" ]; then remove_partial_copy "$path"; fi
    if [ -n "$earlier" ]; then
        run mv -T "$path" "$earlier"
        change sync "${path%/*}/"
        say "  note: the earlier contents of $path are in $earlier now. No service uses them, and they stay until you remove them"
    fi
    drop_claims "$1"
    record_copy "$1" partial
    # The user of a package has another number on each node. The user of an image has the same.
    if grep -qsxF "data$TAB$1" "$HERE"/processes/*/settings; then owners=--same-owner; fi
    if ! change unpack "$path" "$owners"; then
        # Otherwise the disk can stay full.
        remove_partial_copy "$path" && record_copy "$1" stale
        resume_jobs
        die "$path could not be written"
    fi
    resume_jobs
}

# The last step passes the data to the new node. Until then, the next update copies it again.
record_moved() { # SERVICE FOLDER|VOLUME
    local path users sent
    { path=$(path_of "$2") && users=$(users_of "$path"); } || exit 1
    [ -z "$users" ] || die "$1 started again while its data was copied"
    sent=$(sent_fingerprint "$2")
    # A subfolder has no line, because it was sent with the folder around it.
    if has_restarted_since_copy; then die "$NODE has restarted since the copy, so $1 can have changed its data"; fi
    if [ -n "$sent" ] && [ "$sent" != "$(fingerprint "$path")" ]; then die "$path has changed since its copy began"; fi
    fence "$2"
    record_copy "$2" stale
    forget_users_of "$2"
    drop_claims "$2" "$1"
    resume_jobs staying
}

# Reports the data, because a move can have been recorded although its answer was lost.
resume_users() {
    report_data
    resume_jobs
    if ! has_stopped_users; then return; fi
    # shellcheck disable=SC2046
    control_users start $(stopped_users)
    with_installed_clients settle_clients
    forget_stopped_users
    forget_sent
    report changed true
}

# --- one-off commands: a new container with the installed definition of a service or job ------------------------------
# Owns their folders, and the script that runs and removes such a container.
#
# The container is a Compose project of its own, so no unit and no installation takes it for the service.

UNFINISHED_ONE_OFF=''

remove_abandoned_one_offs() {
    local mark name
    # Their callers have lost the connection before the start.
    while IFS= read -r mark; do change rm -rf "${mark%/*}"; done < <(find "$ONE_OFF"-*/prepared -mmin +60 2>/dev/null)
    # A reboot has ended their commands. Docker's record of a container has its secrets.
    for name in $(one_off_containers); do
        if [ ! -d "${ONE_OFF%/*}/$name" ]; then attempt docker rm -fv "$name"; fi
    done
}

# Sets `unit` and `file` of the caller.
find_definition() { # CONTAINER|JOB
    right_environment
    unit=$(job_unit "$1") file=$ETC/compose.job@$1.yaml
    if [ -e "$UNITS/$unit" ] && [ -e "$file" ]; then return 0; fi
    unit=${UNIT_OF[$1]-}
    [ -n "$unit" ] || die "$1 is not installed on $NODE. \`rancher-gen status\` shows where it is"
    file=$(compose_file_of "$unit")
}

report_compose_file() { # CONTAINER|JOB
    local unit file
    find_definition "$1"
    report_string compose-file "$(<"$file")"
}

# Prints the secrets that a unit gives to Compose. A file can be edited by hand, so no shell reads it directly.
secrets_of_unit() { # UNIT
    local path name
    while IFS= read -r path; do
        if [ -e "$path" ]; then read_secrets "$path"; fi
    done < <(sed -n 's/^EnvironmentFile=-\?//p' "$UNITS/$1")
    [ -z "$SECRET_PROBLEMS" ] || die "the secrets cannot be read:"$'\n'"$SECRET_PROBLEMS"
    for name in "${!SECRET_LINES[@]}"; do printf '%s\n' "${SECRET_LINES[$name]}"; done
}

# A job gets its volumes, secret files and networks when it starts, and it may never have run.
provide_for_job() { # JOB FOLDER
    local script=$ETC/prepare.job@$1.sh network creation told
    if job_is_running "$1"; then return; fi
    if [ -e "$script" ]; then
        # shellcheck disable=SC2016 # the inner bash expands it
        change_quietly bash -c 'set -a; HOME=/root; . "$0"; exec bash "$1"' "$2/secrets.env" "$script" ||
            die "the job $1 cannot be prepared: $(without_secrets <<<"$told")"
    fi
    if [ -e "$ETC/guard.sh" ]; then change bash "$ETC/guard.sh" networks; fi
    while read -r network creation; do
        if docker_has network "$network"; then continue; fi
        change_quietly xargs env <<<"$creation" || die "the network $network cannot be created: $told"
    done < <(sed -n "s/^ExecStartPre=.*'docker network inspect [^']*' //p" "$UNITS/$(job_unit "$1")")
}

# Sets `image` and `id` of the caller. During an unfinished deployment, a tag can be of another build than its user.
find_one_off_image() { # CONTAINER|JOB UNIT
    image=$(one_off_values image) id=''
    if [ "$2" = "$(job_unit "$1")" ]; then
        id=$(borrowed_build "$1" "$image")
    elif ask_docker inspect --type=container -f '{{.Config.Image}} {{.Image}}' "$1"; then
        read -r image id <<<"$ANSWER"
    fi
    id=$(id_of_image "${id:-$image}") ||
        die "the image $image of $1 is not on $NODE. To bring it there: $(command_to_install_again)"
}

# Sets `volumes` of the caller to a list in YAML.
# A service that waits for a job lacks its new files. Docker would create folders in their place, and break the next installation.
find_one_off_volumes() { # CONTAINER|JOB
    local source entry entries=''
    while IFS=$TAB read -r source entry; do
        if [[ $source == "$ETC"/* || $source == "$STATE"/* ]] && [ ! -e "$source" ]; then
            say "  note: the container lacks $source, which $1 only gets when it starts"
        else
            entries+=${entries:+, }$entry
        fi
    done < <(one_off_values mount)
    volumes="[$entries]"
}

# What a command wrote to such data would be lost.
refuse_superseded_data() { # CONTAINER|JOB
    local source
    if has_line "$(unfinished_restores)" "$1"; then die "$1 gets no container, because its restore is unfinished. \`rancher-gen status\` shows the command that finishes it"; fi
    while IFS= read -r source; do
        if [ -n "$(state_of_copy "$source")" ] && ! is_claimed "$source"; then
            die "$1 gets no container, because $NODE does not have the newest data in $(place_of "$source"). \`rancher-gen status\` shows where $1 runs"
        fi
        # Its first file would make the folder count as the data.
        if is_lost "$source"; then die "$1 gets no container, because the data in $(place_of "$source") is gone or not mounted. \`rancher-gen status\` shows how to bring it back"; fi
    done < <(one_off_values writable)
}

warn_of_shared_data() { # CONTAINER
    local source sources=''
    while IFS= read -r source; do sources+="${sources:+ and }$(place_of "$source")"; done < <(one_off_values writable)
    if [ -n "$sources" ] && container_runs "$1"; then
        say "  note: $1 is running, and also writes to $sources. If it is a database, do not start a second server there"
    fi
}

fill_one_off() { # CONTAINER|JOB FOLDER UNIT
    local image id compose variables='' volumes secrets
    if [ "$3" = "$(job_unit "$1")" ]; then
        secrets=$(secrets_of_unit "$3") || exit 1
        write_private "$2/secrets.env" "$secrets"
        provide_for_job "$1" "$2"
    elif is_on_hold "$1"; then
        # The compose file can already be that of the next version.
        variables=$(print_from_docker inspect --type=container -f '{{json .Config.Env}}' "$1")
        variables=${variables//\$/\$\$}
    fi
    secrets=$(secrets_of_unit "$3") || exit 1
    write_private "$2/secrets.env" "$secrets"
    refuse_superseded_data "$1"
    find_one_off_image "$1" "$3"
    find_one_off_volumes "$1"
    write_private "$2/compose.yaml" "$(one_off_definition)"
    write_private "$2/override.yaml" "$(one_off_override "$id" "${variables:-$(one_off_values environment)}" "$volumes")"
    warn_of_shared_data "$1"

    compose=$(grep '^Exec' "$UNITS/$3" | grep -o '/[^ =]*docker[- ]compose' | head -n1)
    write_private "$2/run.sh" "$(declare -f watch_one_off run_one_off)" "run_one_off $2 '$compose' \"\$@\""
    id=${id#sha256:}
    report_string one-off-image "$image (${id:0:12})"
}

# Writes a script that runs one command. The caller starts it, because the input of this run is taken by its files.
prepare_one_off() { # CONTAINER|JOB
    local unit file folder
    if ! live || [ -n "$DRY" ]; then die "--one-off is for the running host, without --root and --dry-run"; fi
    has_one_off_definition || die "--one-off needs the definition that \`rancher-gen run\` brings"
    find_definition "$1"
    if docker_is_stopped || ! engine_answers; then die "Docker is stopped. To start it: systemctl start docker"; fi
    if is_held_back "$1"; then die "$1 gets no container: $(why_held_back "$1")"; fi
    remove_abandoned_one_offs

    # The name is also that of the project, which has no capital letters.
    folder=$ONE_OFF-$(od -An -N6 -tx1 /dev/urandom | tr -d ' ')
    change mkdir -m 700 "$folder" || cannot_write "$folder"
    write_private "$folder/prepared" "$1"
    # A failure must leave no secrets behind.
    UNFINISHED_ONE_OFF=$folder
    fill_one_off "$1" "$folder" "$unit"
    UNFINISHED_ONE_OFF=''
    report_string one-off-script "$folder/run.sh"
    say "$NODE: to run one command: bash $folder/run.sh terminal|pipe COMMAND..."
}

# --- install.sh --passwords ------------------------------------------------------------------------------------------
# Owns the steps of a deployment that bring new secrets to the databases and to the storage. Each can be repeated.

passwords_action() { # WORK
    if ! live || [ -n "$DRY" ]; then die "--passwords is for the running host, without --root and --dry-run"; fi
    right_host
    load_secrets
    case $1 in
    change) change_database_passwords ;;
    add) add_backup_passwords ;;
    retire) retire_backup_passwords ;;
    *) usage ;;
    esac
}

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

# --- install.sh --status, --inspect and --problems -------------------------------------------------------------------
# Owns the order of their reports.

# The dry run of an inspection needs the other containers of the host too.
# shellcheck disable=SC2086
read_state_of_containers() {
    if [ "$ACTION" = inspect ] && [ -n "$COMPOSE" ]; then read_containers_and_builds "$INSTALLED_CONTAINERS"; else look_at $INSTALLED_CONTAINERS; fi
}

report_state() {
    if ! live; then die "this action is for the running host, without --root"; fi
    docker_is_stopped || read_state_of_containers
    report_cluster_record
    report_machine
    report_mesh
    report_data
    report_lost_data
    report_restores
    report_retention
    report_member_state
    report_builds
    if ! is_installed; then return; fi
    report installed true
    # A machine from an image of --root has units and no record.
    if was_healthy || ! has_node_record; then report was-healthy true; fi
    report_history
    report_services
}

report_services() {
    report_jobs
    report_stand_ins
    report_gates
    report_health >/dev/null
}

# Reports the images that run, and when the certificates expire.
report_details() {
    local name started path
    for name in $PRESENT_CONTAINERS; do
        if ! has_looked_at "$name" && { docker_is_stopped || ! can_ask_docker; }; then break; fi
        facts_of "$name" || continue
        to_utc "${FACT[started]}"
        report_row containers "$name" "${FACT[image]}" "$UTC_TIME"
    done
    if [ "$ACTION" = status ]; then report_crashes; fi
    report_kubernetes_details
    for path in "$CERTIFICATES"/*/tls.crt; do
        [ -e "$path" ] || continue
        started=$(x509 -noout -enddate -in "$path" 2>/dev/null) || continue
        path=${path%/*}
        report_row certificates "${path##*/}" "$(date -ud "${started#*=}" +%F)"
        check_expiry "${path##*/}" "${started#*=}"
    done
}

inspect_all() {
    local name
    refuse_missing_disk_of_docker
    report_targets
    report_active
    report_reboot_need
    report_acme
    report_state
    remember_running_containers
    report_second_ports
    report_memory_for_stand_ins
    report_empty_data
    report_tunnel
    report_mesh_change
    report_versions
    report_logins
    run_checks
    install_all
    report_new_secrets
    report_kubernetes
    # Nothing but the firewall changes before the confirmation.
    if [ -n "$INTERRUPTED" ] && ! waits_for_confirmation; then report interrupted true; fi
    # shellcheck disable=SC2086
    find_servers $PROCESSES && to_json_list $SERVERS $STARTED_CONTAINERS && report wanted "$JSON"
    if [ -z "$STILL" ]; then report_details; fi
    if [ -d "$ETC/files" ] && ! docker_is_stopped && engine_answers; then
        find_outdated
        for name in $OUTDATED; do report_text outdated "$name"; done
    fi
}

# Prints `locked` during the steps of a deployment, the number, the result and the `rollback-to` of the last `deployment`,
# and the lines of `problem`, `undecided` and `advise_on`.
list_problems() {
    local deployment
    if ! live; then die "--problems is for the running host, without --root"; fi
    ACTION=status
    # shellcheck disable=SC2086
    docker_is_stopped || look_at $INSTALLED_CONTAINERS
    report_services
    report_details
    report_acme
    run_checks
    if read_lock && [ "${LOCK_STATE-}" != planning ]; then echo locked; fi
    if deployment=$(last_deployment number result rollback-to); then echo "deployment$TAB$deployment"; fi
    printf %s "$PROBLEM_LINES$ADVICE_LINES"
}

# `history` and `rollback` choose from these, and should not wait for Docker or a health check.
report_records() {
    # Without a record, only its services tell which cluster a node belongs to.
    if ! record_is_valid; then
        status_all
        return
    fi
    right_environment
    report_cluster_record
    report_machine
    report_retention
    if is_installed; then report installed true && report_history; fi
}

# Each later question could wait for minutes. The second file is on the disk of a database.
refuse_hung_disk() {
    local seconds=10
    if ! live || disks_answer "$seconds" "$ETC/guard.sh" /var/lib/postgresql/*/.rancher-gen-probe; then return; fi
    report has-hung-disk true
    die "its disk hangs: it has taken no write within $seconds s"
}

status_all() {
    # A deployment also asks former nodes, whose addresses can belong to another cluster by now.
    if [ -z "$HOLDER" ]; then right_environment; fi
    refuse_hung_disk
    report_state
    report_details
    report_installed_secrets
    report_acme
    run_checks
    report_kubernetes
}

# --- install.sh --stand-in and --beside ------------------------------------------------------------------------------
# Owns the order of the steps with which a stand-in gets the clients.

check_starts_first() { # CONTAINER
    if ! live || [[ $1 == */* || ! -e $HERE/installer/stand-ins/$1/settings ]]; then die "--$ACTION needs the running host, and a container with \`update: start-first\`"; fi
}

start_stand_in() { # CONTAINER
    check_starts_first "$1"
    prepare
    open_for_new_containers
    launch_stand_in "$1" temporary || return 0
    await_stand_in "$1" "$STEADY"
    open_stand_in "$1"
    await_remote_proxies "$1"
    close_regular_container "$1"
    wait_for_requests "$1" "$1"
    confirm_stand_in "$1"
    report changed true
    say "$NODE: the stand-in serves until an installation has replaced $1"
}

# The time in which a busy site shows that its new version cannot answer a request.
FIRST_CLIENTS_SECONDS=0.3

# Each step covers all containers before the next one begins, so they boot together.
run_beside() { # STEP,STEP CONTAINER,CONTAINER
    local step name
    if [[ ! ",$1" =~ ^(,(start|observe|serve|confirm|withdraw))+$ || -z $HOLDER$DRY ]]; then usage; fi
    for name in ${2//,/ }; do check_starts_first "$name"; done
    if [[ $1 == *start* ]]; then prepare_stand_ins; fi
    for step in ${1//,/ }; do
        if [ "$step" = confirm ]; then pause "$FIRST_CLIENTS_SECONDS"; fi
        for name in ${2//,/ }; do run_step_beside "$step" "$name"; done
    done
    return 0
}

# The host has passed its checks under this lock, and the installation repeats them before a service changes.
prepare_stand_ins() {
    if [ ! -e "$HERE.checked" ] || [ -d "$HERE/files" ]; then
        prepare
        return
    fi
    choose_mode
    load_secrets
    check_neighbours || docker_cannot_tell
    discard_cut_transfer
    provide_pinned_builds
}

run_step_beside() { # STEP CONTAINER
    local kind=staying
    if [ "$1" = start ]; then
        if [[ "$STARTING_TWICE " == *" $2 "* ]]; then kind=temporary; fi
        launch_stand_in "$2" "$kind" || return 0
        is_own_stand_in "$2" || give_up_stand_in "$2" 'has no second port on this node yet'
    fi
    if [ -n "$DRY" ] || ! is_own_stand_in "$2"; then return; fi
    case $1 in
    observe) await_stand_in "$2" "$STEADY" ;;
    serve) await_stand_in "$2" 0 && open_stand_in "$2" ;;
    confirm) confirm_stand_in "$2" ;;
    withdraw) stand_in_has "$2" alone || end_stand_in "$2" ;;
    esac
}

# --- install.sh --test-alert -----------------------------------------------------------------------------------------
# Owns the call of the watcher.

test_alert() {
    local told
    if ! live; then die "--test-alert is for the running host, without --root"; fi
    right_environment
    grep -qs ^WEBHOOK= "$ETC/alerts/node.conf" || die "it is not installed as a reporter of alerts. Run \`rancher-gen deploy\` first"
    # A message changes nothing on the node, so it waits for no deployment.
    DRY=$DRY_RUN change_quietly bash "$ETC/alerts/watch.sh" test || die "$told"
    say "$told"
    report_string output "$told"
}

# --- uninstalling ---------------------------------------------------------------------------------------------------
# Owns the removal of units, containers, networks and files. Data stays, and so do the firewall and the automatic updates.

# Takes the node's name from what is installed, and refuses another node's folder.
installed_here() {
    local installed
    if [ -n "$ENVIRONMENT" ]; then right_environment; fi
    if installed=$(recorded_node); then
        if [ "$installed" != "$NODE" ] && [ -z "$ANY_HOST" ]; then
            die "this host is $installed, and this folder is of $NODE. To uninstall $installed: $KEPT_INSTALLER --uninstall"
        fi
        NODE=$installed
    else
        right_host
    fi
}

# A forgotten machine still has data, so it must not become more open. The old containers of a hand-back need their ports.
stays_as_protection() { # TARGET
    # Scripts pass --force without knowing about this.
    if [ "$ACTION" != uninstall ] || FORCE='' accepts firewall-removal; then return 1; fi
    case $1 in
    "$ETC"/iptables/* | "$UNITS"/rancher-gen-firewall[.@]* | "$UNITS"/docker.service.d/*-firewall.conf) ;;
    "$APT_SETTINGS" | /etc/needrestart/conf.d/rancher-gen.conf) ;;
    *) return 1 ;;
    esac
}

uninstall_all() {
    local target kept=() protections=() folders=()
    if ! has_list; then
        # A first deployment can have stopped after the exchange of the keys.
        leave_mesh
        say "$NODE: nothing is installed here"
        return
    fi
    if live; then installed_here; fi
    ! has_empty_list || die "the list of installed files in $STATE is empty, so nothing tells which files to remove. Run install.sh --accept edited-files, and then --uninstall"
    # Docker would start the containers later, without the firewall.
    if live && has_engine && command -v docker >/dev/null && ! engine_answers; then
        die "Docker is down, so its containers cannot be removed, and nothing was changed. Run \`systemctl start docker\`, or remove Docker's package"
    fi
    mapfile -t folders < <(listed_folders)
    progress stop-services
    say "$NODE: units"
    if live; then remove_copies_of_backups; fi
    retire_processes all
    # Targets first: they stop what they started.
    for target in $(listed | units | grep '\.target$') $(listed | units | grep -v '\.target$'); do
        stays_as_protection "$UNITS/$target" || retire "$target"
    done
    if live && has_engine; then
        end_stand_ins
        forget_site_ports
        remove_one_offs
        remove_started
        remove_network
    fi
    leave_mesh
    if live && [ -e "$FIREWALL" ] && ! stays_as_protection "$FIREWALL"; then run bash "$FIREWALL" stop; fi
    progress remove-files
    say "$NODE: files"
    while IFS= read -r target; do
        if [ "$target" = "$DAEMON" ] && [ -e "$ROOT$target" ] && ! ours "$target"; then continue; fi
        if [ -e "$ROOT$target" ] && stays_as_protection "$target"; then
            protections+=("$(list_line_of "$target")")
        elif [ ! -e "$ROOT$target" ] || ours "$target" || ! refuses edited-files; then
            take_away "$target"
        else
            say "  keep $target: it was edited"
            kept+=("$(list_line_of "$target")")
        fi
    done < <(listed)
    if [ -n "$DRY" ]; then return; fi
    read_installed
    remove_fences
    if live; then
        run systemctl daemon-reload
        reset_failed_units 'rancher-gen-*'
        remove_account_key
        forget_alerts
        drop_builds ''
    fi
    forget_records
    remove_secret_files
    remove_certificates ''
    if [ -n "${kept[*]-}" ]; then
        write_list "${kept[@]}" ${protections[@]+"${protections[@]}"} ${folders[@]+"${folders[@]}"} # never empty
        forget_originals
        take_away_folders "folder  $STATE" ${folders[@]+"${folders[@]}"}
        die "some files were edited and are still there; --accept edited-files removes them"
    fi
    # The list lets a later installation replace these files.
    if [ -n "${protections[*]-}" ]; then write_list "${protections[@]}" ${folders[@]+"${folders[@]}"}; else forget_list; fi # never empty
    forget_originals
    if live; then forget_updates; fi
    # A hand-back that fails is run again from this folder.
    if live && [ "$ACTION" = uninstall ]; then
        forget_folder
        forget_take_over
    fi
    take_away_folders "folder  $STATE" ${folders[@]+"${folders[@]}"}
    say "$NODE: done. Data stays, and so do files that we did not install, such as $SECRETS_FILE"
    if [ -n "${protections[*]-}" ]; then
        say "  the firewall and the automatic updates stay too. To remove them, run install.sh of a rendered folder with: --uninstall --accept firewall-removal"
    fi
}

# A machine that has left a running cluster must not keep the cluster's secrets. Its data or its backups can need the other ones.
erase_secrets() { # NAMES that the remaining nodes have, with commas
    local name kept='' contents=''
    if is_installed; then die "this node is still installed, so it needs its secrets"; fi
    if [ -e "$SECRETS_FILE" ]; then read_secrets "$SECRETS_FILE"; fi
    [ -z "$SECRET_PROBLEMS" ] || die "these secrets cannot be read, so none was erased:"$'\n'"${SECRET_PROBLEMS%$'\n'}"
    for name in "${!SECRET_LINES[@]}"; do
        # The remaining members trust the certificate of a former one.
        if [[ ,$1, == *,"$name",* || $name == TLS_*_ON_* ]]; then continue; fi
        kept+=" $name" contents+=${SECRET_LINES[$name]}$'\n'
    done
    replace_secrets "${contents%$'\n'}"
    remove_site_keys
    if [ -n "$kept" ]; then say "  note: $SECRETS_FILE keeps the secrets that may exist nowhere else:$kept"; fi
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then main "$@"; fi
