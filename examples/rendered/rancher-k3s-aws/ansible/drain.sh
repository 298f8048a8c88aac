#!/usr/bin/env bash
# Takes a node out of its target groups, or puts it back. Rendered by rancher-gen from the topology rancher.
# It needs the AWS CLI, and the applied Terraform in ../terraform. Safe to run again.
#
#   drain.sh out NODE     waits until the connections are closed; the only healthy target of a group stays
#   drain.sh in NODE      waits until the node passes the health checks
set -euo pipefail
action=${1:-} node=${2:-}
if [[ ! $action =~ ^(in|out)$ || -z $node ]]; then
    echo "usage: drain.sh out|in NODE" >&2
    exit 2
fi
case $node in
    server-1) set -- 'aws_instance.server["server-1"]' 'aws_lb_target_group.api["6443 to 6443/tcp"]' 'aws_lb_target_group.front["80 to 80/tcp"]' 'aws_lb_target_group.front["443 to 443/tcp"]' ;;
    server-2) set -- 'aws_instance.server["server-2"]' 'aws_lb_target_group.api["6443 to 6443/tcp"]' 'aws_lb_target_group.front["80 to 80/tcp"]' 'aws_lb_target_group.front["443 to 443/tcp"]' ;;
    *) echo "$node is in no target group" && exit ;;
esac

value() { echo "$1" | "$(command -v terraform || echo tofu)" -chdir="$(dirname "$0")/../terraform" console | tr -d '"' | grep -E '^(i-|arn:)'; }
elb() { aws elbv2 "$@" --region eu-west-1 --target-group-arn "$arn"; }
state() { elb describe-target-health --output text --query "TargetHealthDescriptions[?Target.Id$1'$id'].TargetHealth.State"; }

trap '[ $? = 0 ] || echo "$node can be out of service. Correct the cause, then run: $0 in $node" >&2' EXIT
id=$(value "$1.id")
changed=()
for group in "${@:2}"; do
    arn=$(value "$group.arn")
    if [ "$action" = in ]; then
        elb register-targets --targets "Id=$id"
    else
        others=$(state '!=')
        grep -qw healthy <<<"$others" || { echo "$node stays in $group, which has no other healthy target" && continue; }
        elb deregister-targets --targets "Id=$id"
    fi
    changed+=("$arn")
done
for arn in "${changed[@]}"; do
    if [ "$action" = in ]; then
        elb wait target-in-service --targets "Id=$id"
    else
        # The waiter of the AWS CLI gives up after ten minutes, and draining can take an hour.
        while own=$(state '==') || exit; [[ $own == *draining ]]; do sleep 3; done
    fi
done
