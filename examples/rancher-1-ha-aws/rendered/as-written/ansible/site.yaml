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
- name: Check all nodes before anything changes
  hosts: all
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yaml]
  tasks:
    - name: Copy the files
      ansible.builtin.import_tasks: copy.yaml

    - name: Compare the files with the installed ones
      ansible.builtin.command: "{{ installer }} --dry-run {{ '--diff' if ansible_diff_mode else '' }}"
      register: dry_run
      check_mode: false
      changed_when: ansible_check_mode and dry_run.stdout is search('(?m)^  (put|remove) ')
      failed_when: false

    - name: Ask each node
      ansible.builtin.import_tasks: health.yaml
      vars: {asked: ["{{ inventory_hostname }}"]}

    - name: Read where the node stores data
      ansible.builtin.command: "{{ installer }} --data"
      register: stored
      check_mode: false
      changed_when: false

    # A node that rancher-gen 0.1 installed has units and no record.
    - name: Read whether the node was healthy once, and its record of the cluster
      ansible.builtin.shell: |
        cd {{ state_folder }} && {
            [ -e folder/healthy ] || { [ ! -e node ] && [ -e /etc/systemd/system/rancher-gen-managed.target ]; }
        } && echo running || echo new
        cat {{ state_folder }}/cluster.json || true
      register: history
      check_mode: false
      changed_when: false

    - name: Remove the files of this check
      ansible.builtin.command: rm -rf {{ update_folder }} {{ new_secrets }}
      check_mode: false
      changed_when: false
      when: ansible_check_mode

    - name: Check that the files can be installed
      ansible.builtin.fail: {msg: "{{ dry_run.stderr }}"}
      when: dry_run.rc != 0

    - name: Changes on this node
      ansible.builtin.debug: {msg: "{{ shown | map('regex_replace', '\\s+$', '') | join('\n') }}"}
      vars:
        shown: "{{ dry_run.stdout_lines | select('match', '' if dry_run is changed or ansible_diff_mode else '  note: ') | list }}"
      when: shown | length > 0

    # The record has the address of each node by its name, and the lines of `data`.
    - name: Collect the answers
      ansible.builtin.set_fact:
        recorded: "{{ record }}"
        troubled: "{{ reports | rejectattr('rc', '==', 0) | list }}"
        unreported_data: >-
          {%- set lines = [] -%}
          {%- set reporting = reports | rejectattr('rc', '==', 3) | map(attribute='node') | list -%}
          {%- set addresses = reporting | map('extract', hostvars, 'ansible_host') | list -%}
          {%- for line in record.data if record.nodes.get(line.split(tab)[0]) not in addresses -%}
          {%-   set _ = lines.append(line) -%}
          {%- endfor -%}
          {{ lines }}
        node_addresses: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'ansible_host'))) }}"
        is_new: "{{ 'running' not in histories | map('first') }}"
      vars:
        reports: "{{ ansible_play_hosts | map('extract', hostvars, ['health', 'results', 0]) | list }}"
        histories: "{{ ansible_play_hosts | map('extract', hostvars, ['history', 'stdout_lines']) | list }}"
        record: "{{ histories | map('last') | select('match', '[{]') | map('from_json') | first | default({'nodes': {}, 'data': []}) }}"
      run_once: true

    - name: Find data that would stay behind
      ansible.builtin.import_tasks: find-data.yaml

    - name: Nodes that were replaced
      ansible.builtin.debug:
        msg: "Nothing is installed on {{ inventory_hostname }}. Its services start with the data on its disk, which can be empty."
      when: not is_new and health.results[0].rc == 3 and ansible_host in recorded.nodes.values()

    - name: Find nodes that wait until others are repaired
      ansible.builtin.set_fact: {waits: "{{ at_risk | length > 0 }}"}
      vars: {reports: "{{ health.results + troubled }}"}

    # Members of a new quorum are healthy only together, so all nodes of a new cluster are installed at the same time.
    - name: Decide on the order
      ansible.builtin.set_fact:
        node_order: "{{ ansible_play_hosts | map('extract', hostvars) | sort(attribute='waits') | map(attribute='inventory_hostname') | list }}"
        at_once: "{{ ansible_play_hosts | length if is_new else 1 }}"
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: Prepare all nodes
  hosts: &changed "{{ '!all' if ansible_check_mode else hostvars.localhost.node_order | default('all') }}"
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yaml]
  tasks:
    - name: Fetch the images and packages
      ansible.builtin.command: "{{ installer }} --pull"
      register: pulled
      changed_when: pulled.stdout | length > 0

    - name: Open the firewall for what the old or the new version allows
      ansible.builtin.command: "{{ installer }} --open"
      changed_when: false

    # The update can fail, and the next one can lack one of these nodes.
    - name: Record the nodes and the data of both versions
      ansible.builtin.shell: &record
        cmd: cd {{ state_folder }} && cat >cluster.new && mv cluster.new cluster.json
        stdin: "{{ record | to_json }}"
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
      when: not is_new

    - name: Leave the load balancers
      ansible.builtin.command: {argv: ["{{ playbook_dir }}/drain.sh", "out", "{{ inventory_hostname }}"]}
      delegate_to: localhost
      become: false
      vars: {ansible_become: false}
      throttle: 1
      when: drain | default(false) | bool and not is_new and dry_run.stdout is search('(?m)^  (put|remove) ')

    - name: Copy the data of services that move to this node
      ansible.builtin.include_tasks: move.yaml
      loop: "{{ moves.stdout_lines }}"
      loop_control: {loop_var: data}
      when: data.split(':')[3] == inventory_hostname and data.split(':')[0] in moved_services

    # Ansible works on a few nodes at a time, so the others wait longer for their confirmation.
    - name: Install
      ansible.builtin.command: "{{ installer }} --way-back {{ way_back | default(120 if ansible_play_batch | length == 1 else 1800) }}"
      register: installed
      changed_when: "'nothing to do' not in installed.stdout"

    - name: Log in again
      ansible.builtin.meta: reset_connection

    - name: Keep the firewall, and wait until the services are healthy
      ansible.builtin.command: "{{ installer }} --confirm"
      register: confirmed
      ignore_unreachable: true
      any_errors_fatal: false
      when: "'install.sh --confirm' in installed.stdout"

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
      ansible.builtin.debug: {msg: "{{ shown }}"}
      vars:
        shown: "{{ confirmed.stdout_lines | default(installed.stdout_lines) | select('match', '  still to do: ') | list }}"
      when: shown | length > 0

- name: Restart services whose configuration files changed, on one node after another
  hosts: *changed
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars_files: [vars.yaml]
  tasks:
    - name: Check the other nodes
      ansible.builtin.import_tasks: peers.yaml
      when: "'install.sh --restart' in confirmed.stdout | default(installed.stdout)"

    - name: Leave the load balancers
      ansible.builtin.command: {argv: ["{{ playbook_dir }}/drain.sh", "out", "{{ inventory_hostname }}"]}
      delegate_to: localhost
      become: false
      vars: {ansible_become: false}
      throttle: 1
      when: drain | default(false) | bool and 'install.sh --restart' in confirmed.stdout | default(installed.stdout)

    - name: Restart, and check that the services are still healthy
      ansible.builtin.command: "{{ installer }} --restart"
      register: restarted
      changed_when: "'was restarted' in restarted.stdout"

    - name: Return to the load balancers
      ansible.builtin.command: {argv: ["{{ playbook_dir }}/drain.sh", "in", "{{ inventory_hostname }}"]}
      delegate_to: localhost
      become: false
      vars: {ansible_become: false}
      throttle: 1
      when: drain | default(false) | bool and 'install.sh --restart' in confirmed.stdout | default(installed.stdout)

- name: Finish the update
  hosts: *changed
  gather_facts: false
  vars_files: [vars.yaml]
  vars:
    is_complete: "{{ ansible_play_hosts | length == groups.all | length }}"
  tasks:
    - name: Record the nodes and the data of this version
      ansible.builtin.shell: *record
      vars:
        record: {nodes: "{{ node_addresses }}", data: "{{ new_data }}"}
      changed_when: false
      when: is_complete

    - name: Remove the notes of this update
      ansible.builtin.command: rm -f {{ new_secrets }} {{ state_folder ~ '/left' if is_complete else '' }}
      changed_when: false

    - name: Try the connections from this node
      ansible.builtin.command: bash {{ update_folder }}/nodes/{{ inventory_hostname }}/probe.sh
      register: probe
      changed_when: false
      failed_when: probe.rc > 1

    # Some members of a cluster do not listen on all of their ports: ZooKeeper has 2888 open at the leader only.
    - name: Differences from the topology
      ansible.builtin.debug: {var: probe.stdout_lines}
      when: probe.rc == 1

    # The probe does not try the connections of clients outside the cluster.
    - name: "WARNING: ufw can block clients of this node"
      ansible.builtin.debug: {msg: "{{ notes | first | trim }}"}
      vars:
        notes: "{{ dry_run.stdout_lines | select('match', '  note: ufw ') | list }}"
      when: notes | length > 0

    - name: Nodes that left the topology
      ansible.builtin.debug:
        msg: "{{ item }} runs on until you run there: {{ state_folder }}/folder/install.sh --uninstall"
      loop: "{{ recorded.nodes | reject('in', groups.all) | list }}"
      when: is_complete and recorded.nodes[item] not in node_addresses.values()
      run_once: true
