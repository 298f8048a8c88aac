# The nodes of rancher, in the order in which site.yaml updates them. Rendered by rancher-gen.
all:
  vars:
    # The command that logs in to a node as Ansible does. move.yaml copies data with it.
    login: >-
      ssh -o BatchMode=yes -o ServerAliveInterval=15 -o ServerAliveCountMax=4 {{ ansible_ssh_common_args | default('') }}
      {{ '-p ' ~ ansible_port if ansible_port is defined else '' }}
      {{ '-l ' ~ (ansible_user | default(lookup('config', 'DEFAULT_REMOTE_USER'), true)) | quote if ansible_user | default(lookup('config', 'DEFAULT_REMOTE_USER'), true) else '' }}
      {{ '-i ' ~ (ansible_ssh_private_key_file | default(lookup('config', 'DEFAULT_PRIVATE_KEY_FILE'), true)) | quote if ansible_ssh_private_key_file | default(lookup('config', 'DEFAULT_PRIVATE_KEY_FILE'), true) else '' }}
      {{ ansible_host | quote }}
    # site.yaml stops with this message.
    needs_deploy: "the members of Kubernetes have to be checked and drained between the updates of the nodes, and only `rancher-gen deploy` has such a step"
  hosts:
    "server-2":
      ansible_host: 10.60.1.12
      service_names: ["rke2-server", "rancher", "keepalived"]
      peer_nodes: ["server-1", "server-3", "agent-1"]
      partner_nodes: ["server-1", "server-3"]
      secret_names: [KUBERNETES_AGENT_TOKEN, KUBERNETES_TOKEN]
    "server-3":
      ansible_host: 10.60.1.13
      service_names: ["rke2-server", "rancher", "keepalived"]
      peer_nodes: ["server-1", "server-2", "agent-1"]
      partner_nodes: ["server-1", "server-2"]
      secret_names: [KUBERNETES_AGENT_TOKEN, KUBERNETES_TOKEN]
    "server-1":
      ansible_host: 10.60.1.11
      service_names: ["rke2-server", "rancher", "keepalived"]
      peer_nodes: ["server-2", "server-3", "agent-1"]
      partner_nodes: ["server-2", "server-3"]
      secret_names: [KUBERNETES_AGENT_TOKEN, KUBERNETES_TOKEN]
    "agent-1":
      ansible_host: 10.60.1.21
      service_names: ["rke2-agent", "rancher"]
      peer_nodes: ["server-1", "server-2", "server-3"]
      secret_names: [KUBERNETES_AGENT_TOKEN]
