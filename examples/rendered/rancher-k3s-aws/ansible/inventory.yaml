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
    "server-1":
      ansible_host: 10.50.1.11
      ansible_user: "ubuntu"
      ansible_become: true
      service_names: ["k3s-server", "rancher"]
      peer_nodes: ["server-2"]
      secret_names: [DB_PASSWORD, HOST_OF_STORE, KUBERNETES_AGENT_TOKEN, KUBERNETES_TOKEN]
    "server-2":
      ansible_host: 10.50.2.11
      ansible_user: "ubuntu"
      ansible_become: true
      service_names: ["k3s-server", "rancher"]
      peer_nodes: ["server-1"]
      secret_names: [DB_PASSWORD, HOST_OF_STORE, KUBERNETES_AGENT_TOKEN, KUBERNETES_TOKEN]
