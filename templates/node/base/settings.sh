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
