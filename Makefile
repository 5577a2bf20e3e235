# Developer entry points. On a fresh host, `make up` installs everything that it needs.
STACK  ?= local
YES    ?=
DELETE_DATA ?=
SETUP  :=
WRITE  ?=
COUNT  ?= 100
PACKAGES ?=
ROWS   ?=
RESUME ?=
SYSTEMS ?=
SCENARIO ?=
ALL_ARCHS := amd64 arm64
ARCHS := $(ALL_ARCHS)
JOBS  := ./jobs/cmd/...
SPARK_JOB := bin/jobs/weir-popularity-spark.jar
# Tools start with `go run`, because `go tool` ignores the build flags below, and would recompile the standard library.
LINT  := go run -modfile=.ci/tools/lint/go.mod
GOTESTSUM := $(LINT) gotest.tools/gotestsum
# All packages except those whose tests need containers, and the simulator, which has its own target.
UNIT   = $(shell go list ./... | grep -v -e '^weir/testenv' -e '^weir/ops/internal/simulator$$')
# The tests among them that the suites pulumi, browser, jvm and root run.
IN_SUITES := _With(Pulumi|Chromium|JVM|Root)$$
# gotestsum lists the skipped tests with their reasons, and records test durations in bin/times.
GOTEST = $(GOTESTSUM) --format-hide-empty-pkg --jsonfile-timing-events bin/times/$@.json
# The check target runs go vet. Omitting debug symbols halves the link time.
QUICK := -vet=off -ldflags '-s -w'
# Run two packages per CPU, because many tests spend their time waiting.
TEST   = $(LESS_GC) $(GOTEST) -- $(QUICK) -timeout 20m -p $$((2 * $$(getconf _NPROCESSORS_ONLN)))
# Less frequent garbage collection saves the compiler a tenth of its CPU time.
LESS_GC := GOGC=400 GOMEMLIMIT=1GiB
BUILD  = $(LESS_GC) go build -ldflags '-s -w$(LDFLAGS_VERSION)'
# Identical build settings let programs, linters and tests share Go's build cache. With -trimpath, separate clones
# share it too. The compiler would spend another tenth of its time on DWARF data, which the linker then discards.
export CGO_ENABLED := 0
export GOFLAGS := $(filter-out -trimpath -mod=% -gcflags=%,$(shell go env GOFLAGS)) -trimpath -gcflags=all=-dwarf=false
MAKEFLAGS += --no-print-directory
# The architecture of this host and those named in stack files. Any that were built earlier are
# included too, so that no binary becomes stale.
USED_ARCHS = $(sort $(shell go env GOHOSTARCH; { cat Pulumi.*.yaml; ls bin/jobs; } 2>/dev/null | grep -oE 'amd64|arm64'))
slowest = echo "slowest tests:" && cat $(1:%=bin/times/%.json) | $(GOTESTSUM) tool slowest --threshold 10s --num 25
# DELETE_DATA must name the stack, so that a value left in the environment or in the
# shell history cannot delete another stack's data.
delete = $(if $(DELETE_DATA),$(if $(filter $(STACK),$(DELETE_DATA)),--yes-delete-data,\
  $(error DELETE_DATA is "$(DELETE_DATA)"; to delete the data of stack $(STACK), set DELETE_DATA=$(STACK))))

.PHONY: help build programs jobs prepare build-prefetch prefetch spark generate up env down test unit check style shellcheck race stress simulate examples actionlint vulncheck install sdks package samples bench clean

help: ## list the targets
	@sed -n 's/^\([a-z0-9]*\):.*## /\1\t/p' $(MAKEFILE_LIST) | expand -t 10

# ops is also the Pulumi provider, which Pulumi looks up as pulumi-resource-weir.
programs: LDFLAGS_VERSION = $(patsubst %, -X weir/provision/workstation/programs.Version=%,$(shell .ci/tools/package/version.sh))
programs:
	$(BUILD) -o bin/ ./ops
	@ln -sf ops bin/pulumi-resource-weir

# infra/run.sh builds the Pulumi program before each run. The suites build it first, so that none replaces it while another runs it.
.PHONY: bin/infra
bin/infra:
	@$(BUILD) -o $@ ./infra

build: programs jobs ## build ops and the jobs into bin/

jobs:
	@for arch in $(ARCHS); do \
	  echo "building the jobs for linux-$$arch"; \
	  GOOS=linux GOARCH=$$arch $(BUILD) -o bin/jobs/linux-$$arch/ $(JOBS) || exit 1; \
	done

# prepare builds weir with progress output. Meanwhile, prefetch builds the machine image and fetches Kafka, which
# mostly waits for the network and the disk. Its packages are compiled first, and ops needs them anyway.
PREFETCH := prefetch
prepare:
	@testenv/progress.sh "building" & trap "kill $$!" EXIT; \
	  $(MAKE) build-prefetch && $(MAKE) --jobs=3 $(PREFETCH) build ARCHS="$(ARCHS)"

build-prefetch:
	@$(BUILD) -o bin/ ./testenv/internal/prefetch

prefetch:
	@bin/prefetch

spark: $(SPARK_JOB) ## build the Spark job, which is required for stacks with Spark

$(SPARK_JOB): jobs/spark/build.sh provision/release/locks/spark-4.3.0.yaml $(wildcard jobs/spark/src/weir/popularity/*.java)
	@testenv/setup.sh --spark
	@echo "building the Spark job"
	@jobs/spark/build.sh $@ >/dev/null

# After a merge conflict in infra/weir, resolve schema.json and run the second command first, because the provider imports infra/weir.
generate: ## generate the provider's schema and the typed resources in infra/weir
	go test -count 1 -run SchemaIsUpToDate ./infra/provider -update
	cd .ci/tools/sdkgen && go run . go ../../../infra/weir < ../../../infra/provider/schema.json

up: ARCHS = $(USED_ARCHS)
up: PREFETCH = $(if $(filter local,$(STACK)),prefetch) # other stacks may use other machines or Kafka versions
up: setup prepare $(if $(filter spark,$(STACK)),spark) ## deploy and verify the stack (STACK=local)
	@bin/ops up --stack $(STACK) --yes

# Tests use only package registries, so they build a missing Pulumi CLI. WEIR_PULUMI_DOWNLOAD=on overrides that.
test unit e2e fixtures soak samples stress bench: export WEIR_PULUMI_DOWNLOAD ?= off

# Only the variables go to standard output.
env: ## prepare the stack for the Pulumi CLI, and print its variables; use it as eval "$(make env)"
	@$(MAKE) setup prepare SETUP=--pulumi ARCHS="$(USED_ARCHS)" >&2
	@testenv/languagehost/install.sh $(BUILD)
	@[ $(STACK) != local ] || grep -qs weir:cluster Pulumi.local.yaml || bin/ops init local --containers 3 >/dev/null
	@variables=$$(bin/ops stack env --stack $(STACK)) && eval "$$variables" && pulumi stack select --create $(STACK) >&2 && echo "$$variables"

down: programs ## remove the stack and its resources (YES=1 skips the prompt; DELETE_DATA=<stack> skips it and allows data deletion)
	@bin/ops down --stack $(STACK) $(if $(YES),--yes) $(delete)

check: style shellcheck ## run the linters: formatting, style, vet, staticcheck, ShellCheck and the import rules
	@files=$$(gofmt -l .); test -z "$$files" || { echo "unformatted files; run gofmt -w on:" $$files >&2; exit 1; }
	go vet -tags soak,integration ./...
	$(LINT) honnef.co/go/tools/cmd/staticcheck -tags soak,integration $$(go list -tags integration ./... | grep -v '^weir/infra/weir') # infra/weir is generated
	go build -C .ci/tools/lint -o ../../../bin/imports ./imports && GOFLAGS="$(GOFLAGS) -tags=soak" bin/imports ./...
	cd .ci/tools/lint && go test -count 1 ./... # the test cache ignores changes outside that module
	go test -C .ci/tools/package $(QUICK) ./sbom

# The style rules apply to the lines that have changed since this commit. Unlike RELEASED, it never moves.
STYLE_BASE := ed8e3c83a1242b21617335ffc0d44a8a39fe6e80
style: ## check the width and the statements of changed Go lines; needs the full Git history
	@go build -C .ci/tools/lint -o ../../../bin/style ./style
	@bin/style $(STYLE_BASE)

# Scripts without a shebang are sent to /bin/sh. The ones that start servers must keep their bytes, because a change would restart
# brokers, so they cannot have directives for the variables that they share with other files, or for word splitting.
SHELLCHECK := PATH="$(CURDIR)/bin:$$PATH" shellcheck --severity=warning --exclude=SC1007
SCRIPTS     = $(shell find .ci infra jobs ops provision testenv -name '*.sh' ! -path '*/testdata/*' ! -path '*/node_modules/*')
IN_BASH     = $(shell grep -l '^.!/.*bash' $(SCRIPTS))
INSTALLED  := provision/kafka/bin/% provision/kafka/security/raftcert/report.sh
# The golden files cover the scripts that Go assembles. Those have constant lists, unused definitions, and calls to omitted functions.
ASSEMBLED   = $(shell find ops provision -name '*.sh.golden')
shellcheck: ## check the shell scripts
	@testenv/setup.sh --lint
	@$(SHELLCHECK) --shell=sh $(filter-out $(INSTALLED) $(IN_BASH),$(SCRIPTS))
	@$(SHELLCHECK) --shell=sh --exclude=SC2034,SC2046,SC2154 $(filter $(INSTALLED),$(SCRIPTS))
	@$(SHELLCHECK) --shell=sh --exclude=SC1010,SC2034,SC2043,SC2046,SC2154,SC2194,SC3044 $(ASSEMBLED)
	@$(SHELLCHECK) $(IN_BASH) .ci/run provision/hdfs/bin/hdfs

# The concurrent packages, slowest first. A race build recompiles every dependency, so packages that import Pulumi,
# gRPC, Docker or Pebble are omitted.
RACE := $(addprefix ./provision/,remote machine fleet fleet/rollout remote/parallel remote/timeout kafka/cluster kafka/client/registry kafka/procedure/receipt/probe) \
  $(addprefix ./jobs/,producer producer/internal/send fetch internal/exporter backup/writer) \
  $(addprefix ./ops/internal/,opsconn inspect/verify inspect/status)

# Decrypting an SSH key spends its time in Blowfish, which is about nine times slower with race instrumentation.
UNINSTRUMENTED := -gcflags=golang.org/x/crypto/blowfish=-race=false

race: SETUP := --race
race: setup ## run the unit tests of the concurrent packages with the race detector
	CGO_ENABLED=1 $(TEST) -race $(UNINSTRUMENTED) -short -skip '$(IN_SUITES)' $(RACE)

stress: SETUP := --tests
stress: setup ## repeat the unit tests that use goroutines or timers while four busy processes compete for the CPUs (COUNT=100; PACKAGES=./jobs/... selects packages)
	@COUNT=$(COUNT) .ci/tools/stress.sh $(PACKAGES)

# The latest release. The programs in its manual must keep working.
RELEASED := 5c144a6cc66b4f6e5333ab058d7745d904d21137

# The defaults are a sample that takes a few minutes on two cores. SAMPLE=1 runs every interruption.
SAMPLE ?= 100
SEEDS  ?= 300
SEED   ?= 1
# The long tests outside the simulator, and their packages. The names are exact, because the target unit skips them in every package.
LONG_TESTS    := Enumeration Restore_EqualsSourceAtAnyTime AppendPlain_MatchesStrconv Crash_MillionPages
LONG_PACKAGES := ./provision/kafka/procedure/quorum ./jobs/backup/restore ./jobs/behavior ./jobs/popularity
IN_SIMULATE := ^Test($(subst $() ,|,$(LONG_TESTS)))$$

simulate: ## run the simulator's tests, and the long searches and crash tests (one in SAMPLE=100 interruptions, SEEDS=300 random scenarios from SEED=1; SCENARIO replays one)
	@$(MAKE) --keep-going --jobs=2 simulator-tests $(if $(SCENARIO),,long-tests)

.PHONY: simulator-tests long-tests
simulator-tests:
	go test $(QUICK) -count 1 -timeout 0 -v ./ops/internal/simulator \
	  $(if $(SCENARIO),-run TestReplay -scenario '$(SCENARIO)',-sample $(SAMPLE) -seeds $(SEEDS) -first-seed $(SEED))

long-tests:
	go test $(QUICK) -timeout 20m -run '$(IN_SIMULATE)' $(LONG_PACKAGES)

examples: ## compile the Go examples of the latest release's manual against this tree; needs the full Git history
	@.ci/tools/examples.sh $(RELEASED)

actionlint: ## check the GitHub workflows
	go run -modfile=.ci/tools/actionlint/go.mod github.com/rhysd/actionlint/cmd/actionlint

vulncheck: ## check ops and the jobs for known vulnerabilities; needs access to Go's vulnerability database
	go run -modfile=.ci/tools/govulncheck/go.mod golang.org/x/vuln/cmd/govulncheck ./ops $(JOBS)

# The two parts run in turn, because containers share one CPU weight, and the unit tests can starve a cluster for minutes.
test: ## run the unit tests, and the end-to-end test of the article's cluster in containers
	@testenv/setup.sh --unit
	@testenv/setup.sh || { $(MAKE) unit-tests; \
	  echo "weir: the end-to-end test of the article's cluster did not run, because Docker is unavailable; \`make setup\` shows why" >&2; exit 1; }
	@$(MAKE) prepare ARCHS="$(USED_ARCHS)"
	@$(MAKE) --keep-going --jobs=1 unit-tests suite-article
	@$(call slowest,unit-tests suite-article)

unit: ## run only the unit tests, which need neither Docker nor root
	@testenv/setup.sh --unit
	@$(MAKE) unit-tests

# AS_NOBODY=1 makes root run the tests as an ordinary user.
.PHONY: unit-tests
unit-tests:
	@$(TEST) $(if $(AS_NOBODY),-exec "'$(CURDIR)/.ci/tools/as-nobody.sh'") -skip '$(IN_SUITES)|$(IN_SIMULATE)' $(UNIT)

include .ci/suites.mk

PREFIX ?= /usr/local
# Expand a leading ~/, because some shells do not expand it in an argument such as PREFIX=~/.local.
override PREFIX := $(patsubst ~/%,$(HOME)/%,$(PREFIX))
OS = $(shell go env GOOS) $(shell go env GOARCH)

install: build ## install ops and its support files, for use in any directory (PREFIX=/usr/local, DESTDIR=)
	@.ci/tools/package/stage.sh $(OS) "$(DESTDIR)$(PREFIX)"
	@echo "installed $(PREFIX)/bin/ops; the manual is in $(PREFIX)/share/doc/weir"
	@case "$(DESTDIR):$$PATH:" in /* | *":$(PREFIX)/bin:"*) ;; *) echo 'to add it to your PATH, run: export PATH="$(PREFIX)/bin:$$PATH"' ;; esac

sdks: ## build the provider's TypeScript and Python SDKs, and the Go module testcluster, in dist/
	@testenv/setup.sh --sdks
	@.ci/tools/package/sdks.sh dist

package: build spark sdks ## build the packages for Linux and macOS, their SBOMs and the SDKs in dist/ (SYSTEMS=linux-amd64 selects systems)
	@.ci/tools/package/package.sh dist $(SYSTEMS)

bench: SETUP := --tests
bench: setup build ## run the benchmarks (ROWS=install,noop selects rows; RESUME=1 resumes a run; WRITE=1 updates docs/reference/performance.md)
	@go build -o bin/bench ./testenv/bench
	@bin/bench $(if $(ROWS),-rows $(ROWS)) $(if $(RESUME),-resume) $(if $(WRITE),-write)

samples: SETUP := --browser
samples: fixtures ## rewrite the output samples and pictures of the README and the manual from a real cluster
	go test $(QUICK) -tags soak -count 1 -v -timeout 20m -run 'RealCluster|NewClone' ./testenv/samples -update

clean: ## remove build output, but keep stacks and their state
	rm -rf bin/ops bin/pulumi-resource-weir bin/infra bin/jobs bin/bench bin/days bin/imports bin/style bin/prefetch bin/sdkgen bin/e2e.test bin/times coverage.out

.PHONY: setup
setup:
	@testenv/setup.sh $(SETUP)
