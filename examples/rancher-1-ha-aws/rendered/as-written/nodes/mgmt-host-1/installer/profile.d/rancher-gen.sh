# shellcheck shell=sh
# Shows pending firewall notices at login. Rendered by rancher-gen, the same on every node.
case $- in
*i*) [ ! -r /var/lib/rancher-gen/firewall/notice ] || cat /var/lib/rancher-gen/firewall/notice ;;
esac
