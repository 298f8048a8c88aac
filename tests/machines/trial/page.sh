# shellcheck shell=bash
# Lets the commands of a page, which are written for real servers, act on the trial.

# A trial has its own login and its own secrets. The test has no terminal, so it confirms with --yes.
rancher-gen() {
    local command=$1 words=()
    shift
    while (($#)); do
        case $1 in
        --user | --secrets) shift ;;
        *) words+=("$1") ;;
        esac
        shift
    done
    if [ "$command" = deploy ] && [ ! -d "$XDG_STATE_HOME/rancher-gen" ]; then
        command rancher-gen trial up "${words[@]}"
        return
    fi
    case $command in
    deploy | reboot | restart | restore | rollback) command rancher-gen "$command" --trial --yes "${words[@]}" ;;
    exec | history | logs | run | status | test-alert) command rancher-gen "$command" --trial "${words[@]}" ;;
    *) command rancher-gen "$command" "${words[@]}" ;;
    esac
}

curl() { command curl --config "$XDG_STATE_HOME"/rancher-gen/trial-*/curl "$@"; }

ssh() { command ssh -F "$XDG_STATE_HOME"/rancher-gen/trial-*/ssh "$@"; }
