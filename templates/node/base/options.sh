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
