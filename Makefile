# Commands for developers and CI. `make` lists them.
SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

# Both are optional: the Python for the tests, and a minor version of ansible-core, such as 2.18, or newest.
# The system's own Python comes first, because Ansible is a fifth slower with one that pyenv has compiled.
PYTHON ?= $(shell /usr/bin/python3 -c 'import ensurepip, tomllib' 2>/dev/null && echo /usr/bin/)python3
ANSIBLE_PIN := $(if $(ANSIBLE_CORE),'ansible-core==$(ANSIBLE_CORE).*')
ifeq ($(ANSIBLE_CORE),newest)
override PYTHON = $(or $(shell tests/newest-python),$(error No Python for the newest ansible-core))
ANSIBLE_PIN := 'ansible-core>=2.22'
endif
VENV := .venv$(if $(ANSIBLE_CORE),/ansible-$(ANSIBLE_CORE))
BIN := $(VENV)/bin
TOOLS := .venv/release
LAB := tests/lab/lab
TOPOLOGY ?= stacked
INVENTORY := .lab/inventory

# Both are optional: folders with Kubernetes programs (DIR or DIR:DIR), and the versions of the lab (1.34 or 1.33:1.34).
export KUBERNETES_PROGRAMS KUBERNETES_VERSION
export PATH := $(CURDIR)/$(BIN):$(PATH)
export ANSIBLE_CONFIG := $(CURDIR)/ansible.cfg
BEGAN := $(shell date +%s)

.PHONY: help
help: ## list all commands
	@sed -nE 's/^([a-z0-9-]+):.*## (.*)/  make \1\t\2/p' $(MAKEFILE_LIST) | expand -t 20

$(VENV)/installed: tests/requirements.txt
	$(PYTHON) -c 'import ensurepip, venv' 2>/dev/null || { apt-get update -qq; apt-get -o DPkg::Lock::Timeout=300 install -qq -y python3-venv; }
	$(PYTHON) -m venv $(VENV)
	$(BIN)/pip install --quiet --upgrade --requirement tests/requirements.txt $(ANSIBLE_PIN)
	# ansible-core imports a deprecated part of cryptography, before it reads ansible.cfg.
	echo 'import warnings; warnings.filterwarnings("ignore", "DSA is deprecated")' >"$$(echo $(VENV)/lib/*/site-packages)/dsa.pth"
	touch $@

# The checks of Galaxy need other versions than the tests.
$(TOOLS)/installed: tests/release/requirements.txt | $(VENV)/installed
	python3 -m venv $(TOOLS)
	$(TOOLS)/bin/pip install --quiet --upgrade --requirement tests/release/requirements.txt
	touch $@

# Tests open snapshots with this program. Without it, make check skips those of the unit tests.
.PHONY: age
age:
	command -v age >/dev/null || { apt-get update -qq; apt-get install -qq -y age; }

etcd operations external variants test-chaos molecule: age

# The same for systemd's parser of units. The lab installs it, too, but only after the unit tests.
.PHONY: systemd-analyze
systemd-analyze:
	command -v systemd-analyze >/dev/null || { apt-get update -qq; apt-get install -qq -y --no-install-recommends systemd; }

test test-all: systemd-analyze

# Without it, ansible-test skips the shell scripts, and the sanity tests fail.
.PHONY: shellcheck
shellcheck:
	command -v shellcheck >/dev/null || { apt-get update -qq; apt-get install -qq -y shellcheck; }

sanity test test-all: shellcheck

.PHONY: test-tools
test-tools: $(VENV)/installed age ## install what you need to run a test file with pytest

.PHONY: newest-ansible
newest-ansible:
	$(MAKE) --no-print-directory .venv/ansible-newest/installed ANSIBLE_CORE=newest

# With all versions that the tests use.
.PHONY: lab-build
lab-build: $(VENV)/installed
	versions=$$(PYTHONPATH=tests/lab:tests/shared python -c 'import release; print(*release.RELEASE.offered, sep=":")'); \
		$(LAB) build --kubernetes-version "$$versions"

.PHONY: lab-up
lab-up: ## boot the lab's hosts
	$(LAB) up --topology $(TOPOLOGY)

.PHONY: cluster
cluster: $(VENV)/installed lab-up ## build a highly available cluster on the lab's hosts
	ansible-playbook site.yml -i $(INVENTORY)
	@echo
	@echo "Your cluster:      .lab/kubectl --kubeconfig .lab/kubeconfig get nodes"
	@echo "One of its hosts:  ssh -F .lab/ssh_config cp1"
	@echo "The lab:           $(LAB) --help"
	@echo "Remove the lab:    make lab-down"
	@echo "Time:              $$((($$(date +%s) - $(BEGAN)) / 60)) min $$((($$(date +%s) - $(BEGAN)) % 60)) s"

.PHONY: plan
plan: $(VENV)/installed ## show what a run would change on the running lab
	ansible-playbook playbooks/plan.yml -i $(INVENTORY)

.PHONY: check
check: $(VENV)/installed ## run lint, types and unit tests; needs no root and no lab
	UNIT_EXAMPLES=$${UNIT_EXAMPLES:-10} $(MAKE) --no-print-directory --jobs=2 --output-sync --keep-going unit lint types

.PHONY: generate
generate: $(VENV)/installed ## write the pages, tables, schemas and argument specs that follow from plugins/plugin_utils/_input/declared
	PYTHONPATH=.collections python tests/generate.py

.PHONY: lint
lint: $(VENV)/installed ## check the style of Python, YAML, roles, modules and documentation
	ruff check
	ruff format --check
	ansible-lint --offline --strict # includes yamllint
	antsibull-docs lint-collection-docs --plugin-docs --skip-rstcheck .collections/ansible_collections/kubeadm/ha

.PHONY: types
types: $(VENV)/installed ## check the types of all source files, except those in .config/untyped.txt
	git ls-files --cached --others --exclude-standard 'plugins/*.py' 'roles/*.py' 'playbooks/*.py' 'tests/lab/*.py' \
		| grep -vxFf .config/untyped.txt | sed 's,^plugins/,.collections/ansible_collections/kubeadm/ha/&,' | xargs mypy
	MYPYPATH=tests:tests/shared mypy tests/run tests/runner tests/shared/passed.py tests/generate.py tests/shared/reach.py

.PHONY: sanity
sanity: $(VENV)/installed ## run the sanity tests of ansible-test
	python tests/sanity/run.py

.PHONY: unit
unit: $(VENV)/installed ## test functions and modules without hosts; UNIT_EXAMPLES=1000 for more random examples
	pytest tests/unit --numprocesses=auto --maxprocesses=8 --dist=worksteal

.PHONY: etcd
etcd: $(VENV)/installed ## test membership changes with real etcd; ETCD_SEQUENCES=1000 ETCD_SEED=1 for random sequences
	pytest tests/etcd

.PHONY: integration
integration: $(VENV)/installed ## test that the playbook refuses wrong inventories before it contacts a host
	pytest tests/integration

.PHONY: kubeadm
kubeadm: $(VENV)/installed ## compare configurations and checks with the real kubeadm
	pytest tests/kubeadm

.PHONY: molecule
molecule: $(VENV)/installed ## run the Molecule scenarios on the lab
	pytest tests/scenarios

.PHONY: kernel
kernel: $(VENV)/installed ## test preflight in a virtual machine: swap, modules, sysctls, reboots
	pytest tests/kernel

.PHONY: e2e
e2e: $(VENV)/installed ## test a cluster on the lab: build, second run, failover, new nodes
	pytest tests/e2e

.PHONY: virtual-ip
virtual-ip: $(VENV)/installed ## test the virtual IP of two load balancers
	pytest tests/virtual_ip

.PHONY: variants
variants: $(VENV)/installed ## test a second cluster with other settings
	pytest tests/variants

.PHONY: systems
systems: $(VENV)/installed age ## test the first run on hosts and networks like those of users, also with IPv6
	pytest tests/systems

.PHONY: applications
applications: $(VENV)/installed ## test probe pods, drains and hooks, also during an upgrade
	pytest tests/applications

.PHONY: backup
backup: $(VENV)/installed age ## test the timer for backups, with a bucket and with a folder
	pytest tests/backup

.PHONY: security
security: $(VENV)/installed age ## test the hardened profile, files of the control plane, and encryption at rest
	pytest tests/security

.PHONY: endpoint
endpoint: $(VENV)/installed ## test a proxy on each node, and the change of the control plane endpoint
	pytest tests/endpoint

.PHONY: restore
restore: $(VENV)/installed age ## test restores after losses, changes and interruptions, and a rollback
	pytest tests/restore

.PHONY: offline
offline: $(VENV)/installed ## test a private registry, charts and bundles; real add-ons need their files in ADDONS=DIR
	pytest tests/offline

.PHONY: production
production: $(VENV)/installed age ## test the example for production with policies, storage and a gateway; needs ADDONS=DIR
	pytest tests/production

.PHONY: networks
networks: $(VENV)/installed ## test common pod networks; needs their images in NETWORK_IMAGES=DIR
	pytest tests/networks

.PHONY: upgrade
upgrade: $(VENV)/installed ## test an upgrade while a client writes
	pytest tests/upgrade

.PHONY: operations
operations: $(VENV)/installed ## test scaling, recovery, snapshots, maintenance and reset
	pytest tests/operations

.PHONY: external
external: $(VENV)/installed ## test a third cluster with external etcd and a virtual IP
	pytest tests/external

.PHONY: faults
faults: $(VENV)/installed ## test faults of networks, disks, clocks and credentials
	pytest tests/faults

.PHONY: test-chaos
test-chaos: $(VENV)/installed ## interrupt runs at every point; continues after a stop; CHAOS_ONLY=pattern selects points
	PYTHONPATH=.collections:tests/lab:tests/shared python tests/chaos/run.py

.PHONY: soak
soak: $(VENV)/installed age ## live through random operations and faults: SEED=1 STEPS=10; STATE=stacked starts from a saved cluster; see tests/soak/README.md
	tests/soak/soak

.PHONY: test
test: $(VENV)/installed age ## run the tests of CI; REVERSE=1 reverses the order of the files with clusters
	tests/run

.PHONY: test-all
test-all: $(VENV)/installed age ## run all that has not passed with the present files; takes hours; SUITES='backup e2e/test_build.py' selects some, PART=2/5 one of five parts, LIST=1 runs none
	tests/run all

.PHONY: bench
bench: $(VENV)/installed ## measure the performance goals; BENCH=upgrade for one part: stacked, external_etcd, upgrade, encryption, restore, bundle, presets, delay, kube_vip, hosts, pods, nodes, forecast or unchanged; KUBESPRAY=DIR and KUBEONE=PROGRAM compare with these tools
	PYTHONPATH=.collections:tests/lab:tests/shared python tests/bench/bench.py $(BENCH)

.PHONY: docs
docs: $(TOOLS)/installed ## build the documentation site, and check its links
	PATH="$(CURDIR)/$(TOOLS)/bin:$$PATH" docs/docsite/build

.PHONY: release
release: $(TOOLS)/installed ## build the release file and its SBOM from the last commit
	PATH="$(CURDIR)/$(TOOLS)/bin:$$PATH" .ci/release

.PHONY: release-tools
release-tools: $(TOOLS)/installed age
	command -v chromium >/dev/null || { apt-get update -qq; apt-get install -qq -y chromium; }

.PHONY: test-release
test-release: release-tools ## test the release file, its execution environment and the documentation site
	pytest tests/release

.PHONY: lab-down
lab-down: ## remove all lab hosts and keep the caches
	$(LAB) down
	$(LAB) vm down

.PHONY: clean
clean: lab-down ## remove the lab, its caches and the Python environment
	$(LAB) clean
	rm -rf .venv .lab /var/cache/kubeadm-ha-bytecode $${SANITY_CACHE:-/var/cache/kubeadm-ha-sanity}
