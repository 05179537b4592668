---
# Creates the objects in AWX. Set CONTROLLER_HOST and CONTROLLER_OAUTH_TOKEN in the environment. See docs/awx.md.
- name: Configure AWX
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}" # the modules need awx.awx's Python packages

    awx_organization: Kubernetes
    awx_project_branch: ""
    awx_inventory: Kubernetes
    awx_inventory_project_url: ""
    awx_inventory_path: inventory.yml
    awx_credentials: []

    resources: "{{ (lookup('ansible.builtin.file', playbook_dir ~ '/meta/pattern.json') | from_json).aap_resources }}"
    project: "{{ resources.controller_project }}"
    environment_name: "{{ resources.controller_execution_environment.name }}"
    ssh_credential: Kubernetes hosts
    key_credential: Private key for snapshots

    schedules:
      - name: Snapshot
        template: Take a snapshot
        rrule: "DTSTART;TZID=UTC:20260101T021500 RRULE:FREQ=DAILY;INTERVAL=1"
      - name: Health
        template: Check the health
        rrule: "DTSTART;TZID=UTC:20260101T004500 RRULE:FREQ=HOURLY;INTERVAL=1"
      - name: Certificates
        template: List or renew certificates
        rrule: "DTSTART;TZID=UTC:20260101T061500 RRULE:FREQ=WEEKLY;INTERVAL=1;BYDAY=MO"

    workflows:
      - name: Plan, approve and build
        nodes:
          - {identifier: Plan, template: Show the plan, next: [Approve]}
          - {identifier: Approve, next: [Build]}
          - {identifier: Build, template: Build or change the cluster, next: [Verify]}
          - {identifier: Verify, template: Diagnose or repair the cluster, next: []}
      - name: Plan, approve and upgrade
        nodes:
          - {identifier: Plan, template: Upgrade Kubernetes, job_type: check, next: [Approve]}
          - {identifier: Approve, next: [Upgrade]}
          - {identifier: Upgrade, template: Upgrade Kubernetes, next: [Verify]}
          - {identifier: Verify, template: Diagnose or repair the cluster, next: []}

  tasks:
    - name: Create the organization
      awx.awx.organization:
        name: "{{ awx_organization }}"

    - name: Create the execution environment
      awx.awx.execution_environment:
        name: "{{ environment_name }}"
        organization: "{{ awx_organization }}"
        image: "{{ awx_execution_environment_image }}"

    - name: Create the project with the playbooks
      awx.awx.project:
        name: "{{ project.name }}"
        description: "{{ project.description }}"
        organization: "{{ awx_organization }}"
        scm_type: git
        scm_url: "{{ awx_project_url }}"
        scm_branch: "{{ awx_project_branch }}"
        update_project: true
        default_environment: "{{ environment_name }}"

    # Their secrets are entered in AWX, and stay there when this playbook runs again.
    - name: Create the credential for SSH
      awx.awx.credential:
        name: "{{ ssh_credential }}"
        organization: "{{ awx_organization }}"
        credential_type: Machine

    - name: Create a credential type for the private key of snapshots
      awx.awx.credential_type:
        name: age private key
        kind: cloud
        inputs:
          fields:
            - {id: private_key, label: Private key, type: string, secret: true, multiline: true}
          required: [private_key]
        injectors:
          file: {template: !unsafe "{{ private_key }}"}
          extra_vars:
            rehearse_restore_private_key: !unsafe "{{ tower.filename }}"
            recover_private_key: !unsafe "{{ tower.filename }}"

    - name: Create the credential for the private key of snapshots
      awx.awx.credential:
        name: "{{ key_credential }}"
        organization: "{{ awx_organization }}"
        credential_type: age private key

    - name: Create the inventory
      awx.awx.inventory:
        name: "{{ awx_inventory }}"
        organization: "{{ awx_organization }}"

    - name: Fill the inventory from a Git repository
      when: awx_inventory_project_url | length > 0
      block:
        - name: Create the project with the inventory
          awx.awx.project:
            name: "{{ awx_inventory }} inventory"
            organization: "{{ awx_organization }}"
            scm_type: git
            scm_url: "{{ awx_inventory_project_url }}"
            scm_update_on_launch: true
            default_environment: "{{ environment_name }}"

        - name: Create the inventory source
          awx.awx.inventory_source:
            name: "{{ awx_inventory }}"
            inventory: "{{ awx_inventory }}"
            organization: "{{ awx_organization }}"
            source: scm
            source_project: "{{ awx_inventory }} inventory"
            source_path: "{{ awx_inventory_path }}"
            execution_environment: "{{ environment_name }}"
            overwrite: true
            overwrite_vars: true
            update_on_launch: true

    - name: Create the job templates
      awx.awx.job_template:
        name: "{{ item.name }}"
        description: "{{ item.description }}"
        organization: "{{ awx_organization }}"
        project: "{{ project.name }}"
        playbook: "extensions/patterns/kubernetes_cluster/playbooks/{{ item.playbook }}"
        execution_environment: "{{ environment_name }}"
        credentials: "{{ [ssh_credential] + awx_credentials + ([key_credential] if item.playbook == 'rehearse_restore.yml' else []) }}"
        ask_inventory_on_launch: "{{ item.ask_inventory_on_launch }}"
        ask_credential_on_launch: "{{ item.ask_credential_on_launch }}"
        ask_limit_on_launch: "{{ item.ask_limit_on_launch | default(false) }}"
        ask_job_type_on_launch: "{{ item.ask_job_type_on_launch | default(false) }}"
        ask_diff_mode_on_launch: "{{ item.ask_diff_mode_on_launch | default(false) }}"
        survey_enabled: "{{ item.survey is defined }}"
        survey_spec: "{{ item.survey | default(omit) }}"
      loop: "{{ resources.controller_job_templates }}"
      loop_control:
        label: "{{ item.name }}"

    - name: Create the schedules
      awx.awx.schedule:
        name: "{{ item.name }} of {{ awx_inventory }}"
        organization: "{{ awx_organization }}"
        unified_job_template: "{{ item.template }}"
        inventory: "{{ awx_inventory }}"
        rrule: "{{ item.rrule }}"
      loop: "{{ schedules }}"
      loop_control:
        label: "{{ item.name }}"

    - name: Create the workflows
      awx.awx.workflow_job_template:
        name: "{{ item.name }} {{ awx_inventory }}"
        organization: "{{ awx_organization }}"
      loop: "{{ workflows }}"
      loop_control:
        label: "{{ item.name }}"

    - name: Create the nodes of the workflows
      awx.awx.workflow_job_template_node:
        workflow_job_template: "{{ item.0.name }} {{ awx_inventory }}"
        organization: "{{ awx_organization }}"
        identifier: "{{ item.1.identifier }}"
        unified_job_template: "{{ item.1.template | default(omit) }}"
        approval_node: "{{ omit if 'template' in item.1 else {'name': item.0.name} }}"
        inventory: "{{ awx_inventory if 'template' in item.1 else omit }}"
        job_type: "{{ item.1.job_type | default(omit) }}"
      loop: "{{ workflows | subelements('nodes') }}"
      loop_control:
        label: "{{ item.0.name }}: {{ item.1.identifier }}"

    - name: Connect the nodes
      awx.awx.workflow_job_template_node:
        workflow_job_template: "{{ item.0.name }} {{ awx_inventory }}"
        organization: "{{ awx_organization }}"
        identifier: "{{ item.1.identifier }}"
        success_nodes: "{{ item.1.next }}"
      loop: "{{ workflows | subelements('nodes') }}"
      loop_control:
        label: "{{ item.0.name }}: {{ item.1.identifier }}"
