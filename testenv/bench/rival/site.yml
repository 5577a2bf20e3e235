# Installs ZooKeeper, Kafka and a topic on three machines, with exactly the same
# files as `ops up`. Fact gathering is disabled because no task uses facts.
- name: install the cluster
  hosts: cluster
  gather_facts: false
  tasks:
    - name: check for java
      ansible.builtin.command: which java
      register: java
      changed_when: false
      failed_when: false

    - name: install java
      ansible.builtin.apt:
        name: "{{ host.java }}"
        update_cache: true
        install_recommends: false
      when: java.rc != 0

    - name: create the host directories
      ansible.builtin.file:
        path: "{{ item.path }}"
        state: directory
        owner: "{{ item.owner }}"
        group: "{{ item.group }}"
        mode: "{{ item.mode }}"
      loop: "{{ host.directories }}"
      loop_control: {label: "{{ item.path }}"}

    - name: copy the operating system settings
      ansible.builtin.copy:
        src: "files/{{ inventory_hostname }}{{ item.path }}"
        dest: "{{ item.path }}"
        owner: "{{ item.owner }}"
        group: "{{ item.group }}"
        mode: "{{ item.mode }}"
      loop: "{{ host.files }}"
      loop_control: {label: "{{ item.path }}"}
      notify: set kernel settings

    - name: enable the host services
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        enabled: true
      loop: "{{ host.services }}"

    - name: create the release directory
      ansible.builtin.file:
        path: "{{ release.directory }}"
        state: directory
        owner: root
        group: root
        mode: "0755"

    - name: unpack the release
      ansible.builtin.unarchive:
        src: "{{ release.pack }}"
        dest: "{{ release.directory }}"
        owner: root
        group: root
        creates: "{{ release.directory }}/SHA256SUMS"
      register: unpacked

    - name: verify the release
      ansible.builtin.command:
        cmd: sha256sum --check --strict --quiet SHA256SUMS
        chdir: "{{ release.directory }}"
      when: unpacked is changed

    - name: install ZooKeeper
      ansible.builtin.import_tasks: component.yml
      vars:
        component: "{{ zookeeper }}"

    - name: install Kafka
      ansible.builtin.import_tasks: component.yml
      vars:
        component: "{{ kafka }}"

    # Retry, because brokers accept connections before all of them are registered.
    - name: create the topic
      ansible.builtin.command:
        argv:
          - "{{ kafka.home }}/bin/kafka-topics.sh"
          - --bootstrap-server
          - "{{ bootstrap }}"
          - --create
          - --if-not-exists
          - --topic
          - "{{ topic.name }}"
          - --partitions
          - "{{ topic.partitions | string }}"
          - --replication-factor
          - "{{ topic.replicationFactor | string }}"
      run_once: true
      register: made
      changed_when: "'Created topic' in made.stdout"
      until: made is succeeded
      retries: 30
      delay: 1

  handlers:
    - name: set kernel settings
      ansible.builtin.command: sysctl --quiet --system
      failed_when: false # a container cannot change the host's kernel settings

    - name: restart zookeeper
      ansible.builtin.systemd_service:
        name: "{{ zookeeper.unit }}"
        state: restarted
        daemon_reload: true

    - name: restart kafka
      ansible.builtin.systemd_service:
        name: "{{ kafka.unit }}"
        state: restarted
        daemon_reload: true
