# Installs one component on one machine. After a fresh installation, the restart
# handler starts the service, so that it is not started twice.
- name: create the user
  ansible.builtin.user:
    name: "{{ component.user.name }}"
    home: "{{ component.user.home }}"
    create_home: false
    system: true
    shell: /usr/sbin/nologin

- name: create the directories
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: "{{ item.owner }}"
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop: "{{ component.directories }}"
  loop_control: {label: "{{ item.path }}"}

- name: copy the files
  ansible.builtin.copy:
    src: "files/{{ inventory_hostname }}{{ item.path }}"
    dest: "{{ item.path }}"
    owner: "{{ item.owner }}"
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop: "{{ component.files }}"
  loop_control: {label: "{{ item.path }}"}
  notify: "restart {{ component.name }}"

- name: create the parent directory of the link
  ansible.builtin.file:
    path: "{{ component.root }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: link to the release
  ansible.builtin.file:
    path: "{{ component.home }}"
    src: "{{ release.directory }}"
    state: link
  notify: "restart {{ component.name }}"

- name: restart changed services
  ansible.builtin.meta: flush_handlers

- name: enable and start the service
  ansible.builtin.systemd_service:
    name: "{{ component.unit }}"
    enabled: true
    state: started

- name: wait for the port
  ansible.builtin.wait_for:
    host: "{{ address }}"
    port: "{{ component.port }}"
    sleep: 1
    timeout: 120
