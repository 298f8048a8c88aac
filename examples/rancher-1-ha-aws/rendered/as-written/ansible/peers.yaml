# Stops the update before it takes down a service that is already down on another node. Rendered by rancher-gen.
- name: Ask this node and its peers for the health of their services
  ansible.builtin.shell: |
    for script in {{ update_folder }}/nodes/*/install.sh {{ state_folder }}/folder/install.sh; do
        if [ -e "$script" ]; then exec bash "$script" --health --result; fi
    done
    exit 3
  loop: "{{ ([inventory_hostname] + peer_nodes + decision.troubled) | unique(case_sensitive=true) }}"
  loop_control: {loop_var: node}
  delegate_to: "{{ node }}"
  register: health
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  any_errors_fatal: false

- name: Check that the other instances of this node's services are healthy
  ansible.builtin.fail:
    msg: "{{ risks | map(attribute='text') | list + advice }}"
  vars:
    risks: "{{ inventory_hostname | risks_of(health.results, hostvars, recorded, choices.interrupt) }}"
    names: "{{ (risks | map(attribute='service') | list + choices.interrupt) | unique(case_sensitive=true) | join(',') }}"
    advice:
      - "The update stops before {{ inventory_hostname }}, because a service could lose its last instance or its quorum."
      - "Repair the other node first. To go on in spite of this, add: -e interrupt={{ names }}"
  when: risks | length > 0
