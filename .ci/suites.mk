# Schedules the end-to-end suites and the soak tests. The Makefile includes this file.

# The end-to-end suites, longest first, so that the last two finish at about the same time.
SUITES := cluster procedures smoke adopt package machines secured kraft component languages pulumi connect jvm monitoring backup testenv hdfs testcluster browser root spark
SUITE  ?= $(SUITES)
FUZZTIME ?= 1m
# DELAY=100ms runs the commands of testenv/e2e behind a firewall that admits only SSH, with that round-trip time.
ifdef DELAY
export WEIR_E2E_DELAY := $(DELAY)
endif

.PHONY: suites e2e shards soak fixtures

suites: ## list the end-to-end suites
	@printf '%s\n' $(SUITES)

# $(call selected,NAMES) is not empty if SUITE contains one of the names.
selected = $(filter $(1),$(SUITE))
unknown  = $(filter-out article $(SUITES),$(SUITE))

# Two suites run at a time. More parallelism increases the total time, because clusters keep polling while they compete
# for the CPUs. Spark saturates two CPUs, so it runs alone.
# What only some suites need is built beforehand, because make starts a suite last if it has had to wait for a prerequisite.
e2e: SETUP = --tests $(if $(call selected,cluster smoke adopt package machines component languages pulumi),--pulumi) \
  $(if $(call selected,cluster monitoring browser),--browser) $(if $(call selected,package testcluster),--clients) \
  $(if $(call selected,testcluster),--compose) $(if $(call selected,testenv),--debian) \
  $(if $(unknown),$(error unknown suite "$(unknown)"; `make suites` lists the suites))
e2e: ARCHS = $(if $(call selected,package),$(ALL_ARCHS),$(USED_ARCHS))
e2e: setup prepare $(if $(call selected,smoke cluster),bin/infra) $(if $(call selected,smoke package spark),spark) $(if $(call selected,languages),sdks) ## run the end-to-end suites (SUITE=secured selects suites; SCENARIO=KRaft_Lifecycle selects scenarios; DELAY=100ms adds distance)
	@$(MAKE) --keep-going --jobs=2 concurrent-suites; status=$$?; \
	  $(MAKE) solo-suites || status=$$?; \
	  $(call slowest,$(SUITE:%=suite-%)); \
	  exit $$status
	@grep -h '"Test":' $(SUITE:%=bin/times/suite-%.json) | grep -qvi $(SUITE:%=-e '"Test":"Test%"') || \
	  { echo 'no scenario matches SCENARIO; testenv/e2e/suites_test.go lists the scenarios' >&2; exit 1; }

.PHONY: concurrent-suites solo-suites bin/e2e.test
concurrent-suites: $(patsubst %,suite-%,$(filter-out spark,$(SUITE))) ; @:
solo-suites: $(patsubst %,suite-%,$(filter spark,$(SUITE))) ; @:

# All suites in testenv/e2e use one binary, because linking it is slow. The other suites wait for it too, or make would
# start them first.
bin/e2e.test:
	go test -c $(QUICK) -o $@ ./testenv/e2e

start = echo "starting suite $(@:suite-%=%)";

# Each process locks and cleans up its stacks, so every suite has its own, and also its own subnet if it uses bare machines.
suite-%: E2E_STACK = e2e-$*
suite-cluster: E2E_STACK := e2e
suite-article: export WEIR_E2E_BARE_SUBNET := 172.30.73.0/24
suite-smoke: export WEIR_E2E_BARE_SUBNET := 172.30.121.0/24
suite-adopt: export WEIR_E2E_BARE_SUBNET := 172.30.74.0/24
suite-package: export WEIR_E2E_BARE_SUBNET := 172.30.76.0/24
suite-connect: export WEIR_E2E_BARE_SUBNET := 172.30.120.0/24
suite-machines: export WEIR_E2E_BARE_SUBNET := 172.30.79.0/24
suite-article suite-smoke: export WEIR_SLOW := 3
suite-%: bin/e2e.test
	@$(start) WEIR_E2E_STACK=$(E2E_STACK) WEIR_E2E_BARE=e2e-$*-bare $(GOTEST) --format testname --raw-command -- \
	  go -C testenv/e2e run cmd/test2json -t -p e2e ../../bin/e2e.test -test.v=test2json -test.timeout 60m -test.run '(?i)^Test$*$$/(${subst /,)/(,${SCENARIO}})'

# $(call packages,PATTERN) lists the packages with a test file that matches PATTERN.
packages = $(sort $(dir $(shell grep -rl '$(1)' --include='*_test.go' ./infra ./provision ./jobs ./ops ./testenv)))

# These suites consist of other packages' tests, which need containers, the Pulumi CLI, Chromium, a JVM or root.
suite-testenv: TESTS = -run '$(SCENARIO)' -skip '$(IN_SUITES)' $(shell go list ./testenv/... | grep -v '^weir/testenv/e2e')
suite-pulumi: TESTS = -run '($(SCENARIO)).*_WithPulumi$$' $(call packages,^func Test.*_WithPulumi)
suite-browser: TESTS = -run '($(SCENARIO)).*_WithChromium$$' $(call packages,^func Test.*_WithChromium)
suite-jvm: TESTS = -run '($(SCENARIO)).*_WithJVM$$' $(call packages,^func Test.*_WithJVM)
suite-jvm: export MAVEN_OPTS += -XX:TieredStopAtLevel=1 # Maven exits before the optimizing compiler pays off
suite-root: TESTS = -exec "'$(CURDIR)/.ci/tools/in-container.sh'" -run '($(SCENARIO)).*_WithRoot$$' $(call packages,^func Test.*_WithRoot)
suite-testenv suite-pulumi suite-browser suite-jvm suite-root: $(if $(filter-out testenv pulumi browser jvm root,$(SUITE)),bin/e2e.test)
suite-testenv suite-pulumi suite-browser suite-jvm suite-root:
	@$(start) $(GOTEST) --format testname -- $(QUICK) -timeout 20m -count 1 $(TESTS)

# The shards are not prerequisites, so that only these targets read their list.
SHARDS = $(shell sed -n 's/^\([a-z0-9-]*\):.*/\1/p' .ci/shards)
SHARD ?= $(SHARDS)

shards: ## list the shards of the soak tests
	@printf '%s\n' $(SHARDS)

soak: ## run the long fault-injection tests and fuzz the parsers (SHARD=roles selects shards; RESUME=1 skips those that have passed; FUZZTIME=1m for each parser)
	$(if $(filter-out $(SHARDS),$(SHARD)),$(error unknown shard "$(filter-out $(SHARDS),$(SHARD))"; `make shards` lists the shards))
	@FUZZTIME=$(FUZZTIME) RESUME=$(RESUME) .ci/tools/soak.sh $(SHARD)

# fixtures installs and builds what the shards with containers need.
fixtures: ARCHS = $(USED_ARCHS)
fixtures: setup prepare
	@testenv/setup.sh --own

# An S3 server that checks signatures. Debian has no package for it.
CONDA = $(or $(shell command -v micromamba || command -v conda),$(error installing $@ requires micromamba or conda))
bin/seaweedfs:
	$(CONDA) create --quiet --yes --prefix "$(CURDIR)/$@" --override-channels --channel conda-forge seaweedfs=4.18

bin/rclone:
	$(CONDA) create --quiet --yes --prefix "$(CURDIR)/$@" --override-channels --channel conda-forge rclone=1.73.3

# Apicurio Registry needs Java 21, which Debian 12 does not have.
bin/openjdk21:
	$(CONDA) create --quiet --yes --prefix "$(CURDIR)/$@" --override-channels --channel conda-forge openjdk=21
