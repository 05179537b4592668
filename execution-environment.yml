---
# An image with Ansible and this collection, for AWX, ansible-navigator and ansible-runner. See docs/awx.md.
version: 3
images:
  base_image:
    name: debian:12
dependencies:
  ansible_core:
    package_pip: ansible-core~=2.19.0
  ansible_runner:
    package_pip: ansible-runner
  galaxy:
    collections:
      - name: /tmp/kubeadm-ha.tar.gz
        type: file
additional_build_files:
  - src: kubeadm-ha-*.tar.gz
    dest: collections
additional_build_steps:
  prepend_base:
    - RUN apt-get update && apt-get install -y --no-install-recommends git python3-pip
  prepend_galaxy:
    - COPY _build/collections/kubeadm-ha-*.tar.gz /tmp/kubeadm-ha.tar.gz
  append_final:
    # ansible-runner prints jobs with this callback, as ansible-playbook does in a clone.
    - ENV ORIGINAL_STDOUT_CALLBACK=kubeadm.ha.compact
    # ansible-core imports a deprecated part of cryptography, before it reads ansible.cfg.
    - ENV PYTHONWARNINGS="ignore:DSA is deprecated"
options:
  package_manager_path: /usr/bin/apt-get
  skip_pip_install: true
