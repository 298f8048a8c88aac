# Brings the cluster up, and brings every later change to it. Rendered by rancher-gen, the same for every topology.
#
#   ansible-playbook site.yaml                     update the nodes one after another; stop at the first that is not healthy
#   ansible-playbook site.yaml --check --diff      show which files would change
#
#   -b -e ansible_user=USER                        log in as USER and become root with sudo
#   -e @secrets.yaml --ask-vault-pass              write secrets to the nodes; the file has `secrets: {NAME: VALUE, …}`
#   -e @FOLDER/certificates.yaml                   write the certificates of certificates.sh to the nodes
#   -e move=SERVICE                                the service moves to another node: stop it and copy its data there
#   -e leave=SERVICE                               the service moves to another node: start it there without its data
#   -e interrupt=SERVICE                           update nodes although the service is down on another node
#   -e drain=true                                  take each node out of its application and network load balancers meanwhile
#   -e way_back=SECONDS                            how long a new firewall waits for the next login; default 120
#   -e at_once=3                                   update 3 nodes at the same time, for example to start a new quorum on them
#   -e mode=static                                 choose the mode of nodes that have two; systemd/ of the node describes them
#
# To go back to an earlier version, render the earlier topology file and run this again.
# The filters result_of, decide and risks_of are in filter_plugins/decisions.py.
# A task with `ignore_unreachable` has to pass through action_plugins/command.py.
- name: Check all nodes before anything changes
  hosts: all
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yaml]
  tasks:
    - name: Copy the files
      ansible.builtin.import_tasks: copy.yaml

    - name: Read the answer
      ansible.builtin.set_fact:
        inspected:
          name: "{{ inventory_hostname }}"
          address: "{{ ansible_host }}"
          services: "{{ service_names }}"
          renamed: "{{ renamed_containers | default({}) }}"
          partners: "{{ partner_nodes | default([]) }}"
          result: "{{ copied.stdout | result_of }}"

    - name: Check that no deployment is running
      ansible.builtin.fail:
        msg:
          - "`rancher-gen deploy` holds the lock on {{ inventory_hostname }}: {{ inspected.result.lock.holder }}. Nothing was changed."
          - "Wait until it has ended. If it was interrupted, the lock expires in {{ inspected.result.lock.seconds }} s."
      when: "'lock' in inspected.result"

    - name: Check that the files can be installed
      ansible.builtin.fail: {msg: "{{ copied.stderr }}"}
      when: copied.rc != 0

    - name: Check that no user needs a password for ssh
      ansible.builtin.fail:
        msg:
          - "On {{ inventory_hostname }}, {{ inspected.result['password-users'] | join(', ') }} could no longer log in, because sshd would accept only keys. Nothing was changed."
          - "Give them a key that works, or end /etc/ssh/sshd_config with the lines `Match User NAME` and `PasswordAuthentication yes`."
      when: "'password-users' in inspected.result and uses_ssh"
      vars: &connection
        # Any other connection, such as a local one, proves nothing about ssh.
        uses_ssh: "{{ ansible_connection | default('ssh') in ['ssh', 'smart', 'ansible.builtin.ssh'] }}"

    - name: Changes on this node
      ansible.builtin.debug: {msg: "{{ (copied.stdout_lines[:-1] if is_shown else notes) | map('regex_replace', '\\s+$', '') | join('\n') }}"}
      vars:
        notes: "{{ inspected.result.notes | default([]) | map('regex_replace', '^', 'note: ') | list }}"
        is_shown: "{{ ansible_check_mode and files_change or ansible_diff_mode }}"
      changed_when: ansible_check_mode and files_change
      when: is_shown or notes | length > 0

    - name: Decide on the order and the data
      ansible.builtin.set_fact:
        recorded: "{{ record }}"
        decision: "{{ nodes | decide(record, new_data, choices) }}"
        node_addresses: "{{ nodes | items2dict(key_name='name', value_name='address') }}"
      vars:
        nodes: "{{ ansible_play_hosts | map('extract', hostvars, 'inspected') | list }}"
        record: "{{ nodes | map(attribute='result.cluster') | select('defined') | first | default({'nodes': {}, 'data': []}) }}"
      run_once: true

    - name: Check that no data stays behind
      ansible.builtin.import_tasks: find-data.yaml

    - name: Nodes that were replaced
      ansible.builtin.debug:
        msg: "Nothing is installed on {{ inventory_hostname }}. Its services start with the data on its disk, which can be empty."
      when: not decision.is_new and inventory_hostname in decision.replaced

    # Members of a new quorum are healthy only together, so all nodes of a new cluster are installed at the same time.
    - name: Pass the order to the next plays
      ansible.builtin.set_fact:
        node_order: "{{ decision.order }}"
        at_once: "{{ ansible_play_hosts | length if decision.is_new else 1 }}"
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: Prepare all nodes
  hosts: &changed "{{ '!all' if ansible_check_mode else hostvars.localhost.node_order | default('all') }}"
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yaml]
  tasks:
    # Without the confirmation, the passwords return after two minutes.
    - name: Turn off the passwords of ssh
      ansible.builtin.command: "{{ installer }} --logins restrict"
      when: &restricts_logins "'restricts-logins' in inspected.result and uses_ssh"
      vars: *connection

    - name: Log in again
      ansible.builtin.meta: reset_connection

    - name: Keep that setting, because a key is enough
      ansible.legacy.command: "{{ installer }} --logins confirm"
      register: proven
      ignore_unreachable: true
      any_errors_fatal: false
      when: *restricts_logins
      vars: *connection

    - name: Check that the login without a password has worked
      ansible.builtin.fail:
        msg:
          - "{{ inventory_hostname }} does not let this machine in with a key. Its passwords return within two minutes, and no service was changed."
          - Add your key there, or make `PasswordAuthentication yes` the first line of /etc/ssh/sshd_config.
      when: proven is unreachable

    - name: Fetch the images and packages
      ansible.builtin.command: "{{ installer }} --pull"
      register: pulled
      changed_when: pulled.stdout | length > 0

    # The update can fail, and the next one can lack one of these nodes.
    - name: Open the firewall for the old and the new version, and record the nodes and the data of both
      ansible.builtin.shell:
        cmd: "{{ installer }} --open </dev/null && {{ installer }} --record"
        stdin: "cluster {{ record | to_json }}"
      vars:
        record:
          nodes: "{{ recorded.nodes | combine(node_addresses) }}"
          data: "{{ (recorded.data + new_data) | unique(case_sensitive=true) }}"
      changed_when: false

- name: Update one node after another
  hosts: *changed
  gather_facts: false
  serial: "{{ hostvars.localhost.at_once | default(1) }}"
  any_errors_fatal: true
  vars_files: [vars.yaml]
  tasks:
    - name: Check the other nodes
      ansible.builtin.import_tasks: peers.yaml
      when: not decision.is_new

    - name: Leave the load balancers
      ansible.builtin.command: {argv: ["{{ playbook_dir }}/drain.sh", "out", "{{ inventory_hostname }}"]}
      delegate_to: localhost
      become: false
      vars: {ansible_become: false}
      throttle: 1
      when: drain | default(false) | bool and not decision.is_new and files_change

    - name: Copy the data of services that move to this node
      ansible.builtin.include_tasks: move.yaml
      loop: "{{ decision.copies | selectattr('new', '==', inventory_hostname) | list }}"
      loop_control: {loop_var: data}

    # Ansible works on a few nodes at a time, so the others wait longer for their confirmation.
    - name: Install
      ansible.builtin.command: "{{ installer }} --result --way-back {{ way_back | default(120 if ansible_play_batch | length == 1 else 1800) }}"
      register: installed
      changed_when: (installed.stdout | default('') | result_of).changed | default(false)

    - name: Log in again
      ansible.builtin.meta: reset_connection

    - name: Keep the firewall, and wait until the services are healthy
      ansible.legacy.command: "{{ installer }} --result --confirm"
      register: confirmed
      ignore_unreachable: true
      any_errors_fatal: false
      when: (installed.stdout | result_of).next | default('') == 'confirm'

    - name: Check that the new firewall allows this machine
      ansible.builtin.fail:
        msg:
          - "{{ inventory_hostname }} does not answer with its new firewall. Without a confirmation, the earlier rules return by themselves."
          - Check that the topology allows ssh from this machine, then render it and run this again.
      when: confirmed is unreachable

    - name: Return to the load balancers
      ansible.builtin.command: {argv: ["{{ playbook_dir }}/drain.sh", "in", "{{ inventory_hostname }}"]}
      delegate_to: localhost
      become: false
      vars: {ansible_become: false}
      throttle: 1
      when: drain | default(false) | bool

    - name: Still to do on this node
      ansible.builtin.debug: {msg: "{{ outcome['to-do'] }}"}
      when: "'to-do' in outcome"

- name: Restart services whose configuration files changed, on one node after another
  hosts: *changed
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars_files: [vars.yaml]
  vars:
    needs_restart: "{{ outcome.next | default('') == 'restart' }}"
  tasks:
    - name: Check the other nodes
      ansible.builtin.import_tasks: peers.yaml
      when: needs_restart

    - name: Leave the load balancers
      ansible.builtin.command: {argv: ["{{ playbook_dir }}/drain.sh", "out", "{{ inventory_hostname }}"]}
      delegate_to: localhost
      become: false
      vars: {ansible_become: false}
      throttle: 1
      when: drain | default(false) | bool and needs_restart

    # All members of a new quorum are installed now. For them, this restarts nothing and waits until the node is healthy.
    - name: Restart, and check that the services are still healthy
      ansible.builtin.command: "{{ installer }} --restart"
      changed_when: needs_restart
      when: "'next' in outcome"

    - name: Return to the load balancers
      ansible.builtin.command: {argv: ["{{ playbook_dir }}/drain.sh", "in", "{{ inventory_hostname }}"]}
      delegate_to: localhost
      become: false
      vars: {ansible_become: false}
      throttle: 1
      when: drain | default(false) | bool and needs_restart

- name: Finish the update
  hosts: *changed
  gather_facts: false
  vars_files: [vars.yaml]
  vars:
    is_complete: "{{ ansible_play_hosts | length == groups.all | length }}"
  tasks:
    # Only a complete update records this version alone, and forgets the data that services left behind.
    - name: Remove the notes of this update, and try the connections from this node
      ansible.builtin.shell:
        cmd: |
          {{ installer ~ ' --record || exit 2' if is_complete else '' }}
          rm -f {{ new_secrets }}
          bash {{ update_folder }}/nodes/{{ inventory_hostname }}/probe.sh </dev/null
        stdin: "cluster {{ {'nodes': node_addresses, 'data': new_data} | to_json }}\ncomplete"
      register: probe
      changed_when: false
      failed_when: probe.rc | default(0) > 1

    # Some members of a cluster do not listen on all of their ports: ZooKeeper has 2888 open at the leader only.
    - name: Differences from the topology
      ansible.builtin.debug: {var: probe.stdout_lines}
      when: probe.rc == 1

    # The probe does not try the connections of clients outside the cluster.
    - name: "WARNING: ufw can block clients of this node"
      ansible.builtin.debug: {msg: "{{ notes | first }}"}
      vars:
        notes: "{{ inspected.result.notes | default([]) | select('match', 'ufw ') | list }}"
      when: notes | length > 0

    - name: Nodes that left the topology
      ansible.builtin.debug:
        msg: "{{ item }} has left the topology, but still runs. To uninstall it, run there: {{ state_folder }}/folder/install.sh --uninstall"
      loop: "{{ recorded.nodes | reject('in', groups.all) | list }}"
      when: is_complete and recorded.nodes[item] not in node_addresses.values()
      run_once: true
