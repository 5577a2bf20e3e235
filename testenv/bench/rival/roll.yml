# Applies a changed server.properties with a rolling restart. The next broker
# restarts only when no partition is under-replicated.
- name: rolling restart of the brokers
  hosts: cluster
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: copy server.properties
      ansible.builtin.copy:
        src: "files/{{ inventory_hostname }}{{ kafka.server }}"
        dest: "{{ kafka.server }}"
        owner: root
        group: root
        mode: "0644"
      notify: [restart the broker, wait for the port, wait for the replicas]

  handlers:
    - name: restart the broker
      ansible.builtin.systemd_service:
        name: "{{ kafka.unit }}"
        state: restarted

    - name: wait for the port
      ansible.builtin.wait_for:
        host: "{{ address }}"
        port: "{{ kafka.port }}"
        sleep: 1
        timeout: 120

    - name: wait for the replicas
      ansible.builtin.command:
        argv:
          - "{{ kafka.home }}/bin/kafka-topics.sh"
          - --bootstrap-server
          - "{{ bootstrap }}"
          - --describe
          - --under-replicated-partitions
      register: lacking
      changed_when: false
      until: lacking is succeeded and lacking.stdout | trim == ""
      retries: 60
      delay: 1
