# The nodes of rancher-1-ha-hardened, in the order in which site.yaml updates them. Rendered by rancher-gen.
all:
  vars:
    # The command that logs in to a node as Ansible does. move.yaml copies data with it.
    login: >-
      ssh -o BatchMode=yes -o ServerAliveInterval=15 -o ServerAliveCountMax=4 {{ ansible_ssh_common_args | default('') }}
      {{ '-p ' ~ ansible_port if ansible_port is defined else '' }}
      {{ '-l ' ~ (ansible_user | default(lookup('config', 'DEFAULT_REMOTE_USER'), true)) | quote if ansible_user | default(lookup('config', 'DEFAULT_REMOTE_USER'), true) else '' }}
      {{ '-i ' ~ (ansible_ssh_private_key_file | default(lookup('config', 'DEFAULT_PRIVATE_KEY_FILE'), true)) | quote if ansible_ssh_private_key_file | default(lookup('config', 'DEFAULT_PRIVATE_KEY_FILE'), true) else '' }}
      {{ ansible_host | quote }}
  hosts:
    "mgmt-host-3":
      ansible_host: 172.22.3.210
      ansible_user: "centos"
      ansible_become: true
      service_names: ["rancher-ha-parent", "rancher-ha-cattle", "management_load-balancer", "management_load-balancer-swarm", "management_rancher-compose-executor", "rancher-ha-redis", "management_websocket-proxy", "rancher-ha-zk", "rancher-ha", "NetworkAgent", "rancher-ha-tunnel-redis-1", "rancher-ha-tunnel-redis-2", "rancher-ha-tunnel-redis-3", "rancher-ha-tunnel-zk-client-1", "rancher-ha-tunnel-zk-client-2", "rancher-ha-tunnel-zk-client-3", "rancher-ha-tunnel-zk-leader-1", "rancher-ha-tunnel-zk-leader-2", "rancher-ha-tunnel-zk-leader-3", "rancher-ha-tunnel-zk-quorum-1", "rancher-ha-tunnel-zk-quorum-2", "rancher-ha-tunnel-zk-quorum-3"]
      peer_nodes: ["mgmt-host-1", "mgmt-host-2"]
      secret_names: [CATTLE_DB_CATTLE_PASSWORD]
    "mgmt-host-2":
      ansible_host: 172.22.2.210
      ansible_user: "centos"
      ansible_become: true
      service_names: ["rancher-ha-parent", "rancher-ha-cattle", "management_go-machine-service", "management_load-balancer", "management_load-balancer-swarm", "management_rancher-compose-executor", "rancher-ha-redis", "management_websocket-proxy-ssl", "rancher-ha-zk", "rancher-ha", "NetworkAgent", "rancher-ha-tunnel-redis-1", "rancher-ha-tunnel-redis-2", "rancher-ha-tunnel-redis-3", "rancher-ha-tunnel-zk-client-1", "rancher-ha-tunnel-zk-client-2", "rancher-ha-tunnel-zk-client-3", "rancher-ha-tunnel-zk-leader-1", "rancher-ha-tunnel-zk-leader-2", "rancher-ha-tunnel-zk-leader-3", "rancher-ha-tunnel-zk-quorum-1", "rancher-ha-tunnel-zk-quorum-2", "rancher-ha-tunnel-zk-quorum-3"]
      peer_nodes: ["mgmt-host-1", "mgmt-host-3"]
      secret_names: [CATTLE_DB_CATTLE_PASSWORD]
    "mgmt-host-1":
      ansible_host: 172.22.1.210
      ansible_user: "centos"
      ansible_become: true
      service_names: ["rancher-ha-parent", "rancher-ha-cattle", "management_go-machine-service", "management_load-balancer", "management_load-balancer-swarm", "rancher-ha-redis", "management_websocket-proxy", "management_websocket-proxy-ssl", "rancher-ha-zk", "rancher-ha", "NetworkAgent", "rancher-ha-tunnel-redis-1", "rancher-ha-tunnel-redis-2", "rancher-ha-tunnel-redis-3", "rancher-ha-tunnel-zk-client-1", "rancher-ha-tunnel-zk-client-2", "rancher-ha-tunnel-zk-client-3", "rancher-ha-tunnel-zk-leader-1", "rancher-ha-tunnel-zk-leader-2", "rancher-ha-tunnel-zk-leader-3", "rancher-ha-tunnel-zk-quorum-1", "rancher-ha-tunnel-zk-quorum-2", "rancher-ha-tunnel-zk-quorum-3"]
      peer_nodes: ["mgmt-host-2", "mgmt-host-3"]
      secret_names: [CATTLE_DB_CATTLE_PASSWORD]
