# What a person types. `make up` is all it takes on a fresh computer.
STACK  ?= local
YES    ?=
DELETE_DATA ?=
SETUP  :=
WRITE  ?=
FUZZTIME ?= 1m
ROWS   ?=
RESUME ?=
ARCHS := amd64 arm64
JOBS  := ./jobs/cmd/weir-producer ./jobs/cmd/weir-popularity ./jobs/cmd/weir-exporter
SPARK_JOB := bin/jobs/weir-popularity-spark.jar
LINT  := go tool -modfile=.ci/tools/lint/go.mod
# Everything but what needs containers.
UNIT   = $(shell go list ./... | grep -v '^weir/testenv')
# gotestsum names the tests that are left out, and why; bin/times has how long each took.
GOTEST = $(LINT) gotestsum --format-hide-empty-pkg --jsonfile-timing-events bin/times/$@.json
# What go vet finds, static has found; without symbols for debuggers, linking takes half the time.
QUICK := -vet=off -ldflags '-s -w'
# Two packages for each processor, as many tests wait.
TEST   = $(GOTEST) -- $(QUICK) -timeout 20m -p $$((2 * $$(getconf _NPROCESSORS_ONLN)))
# Spark takes both processors: it runs alone.
ALONE := SparkCounts
BUILD := go build -ldflags '-s -w'
# Everything is compiled once, for programs, linters and tests, and for every clone: Go's
# cache knows what is built in one way, and without the names of directories.
export CGO_ENABLED := 0
export GOFLAGS := $(filter-out -trimpath -mod=%,$(shell go env GOFLAGS)) -trimpath
# It names the stack: a variable that was left set, or stays in a shell's history,
# must not delete the data of another one.
delete = $(if $(DELETE_DATA),$(if $(filter $(STACK),$(DELETE_DATA)),--yes-delete-data,\
  $(error DELETE_DATA is "$(DELETE_DATA)": to delete the data of stack $(STACK), write DELETE_DATA=$(STACK))))

.PHONY: help build programs spark generate up down test check static install package bench soak clean

help: ## list what can be made
	@sed -n 's/^\([a-z]*\):.*## /\1\t/p' Makefile | expand -t 10

# Pulumi finds its provider by that name: it is ops.
programs:
	$(BUILD) -o bin/ ./ops
	@ln -sf ops bin/pulumi-resource-weir

build: programs ## build ops and the jobs into bin/
	@for arch in $(ARCHS); do \
	  echo "build the jobs for linux-$$arch"; \
	  GOOS=linux GOARCH=$$arch $(BUILD) -o bin/jobs/linux-$$arch/ $(JOBS) || exit 1; \
	done

spark: $(SPARK_JOB) ## build the Spark job, which stacks with Spark run

$(SPARK_JOB): jobs/spark/build.sh provision/release/locks/spark-4.3.0.yaml $(wildcard jobs/spark/src/weir/popularity/*.java)
	@testenv/setup.sh --spark
	@echo "build the Spark job"
	@jobs/spark/build.sh $@ >/dev/null

generate: ## write the provider's schema and, from it, the typed resources in infra/weir
	go test -count 1 -run SchemaIsUpToDate ./infra/provider -update
	cd .ci/tools/sdkgen && go run . ../../../infra/weir < ../../../infra/provider/schema.json

# Jobs for this computer, for what the stack files name, and for what was built before: none gets old.
up: ARCHS = $(sort $(shell go env GOHOSTARCH; { cat Pulumi.*.yaml; ls bin/jobs; } 2>/dev/null | grep -oE 'amd64|arm64'))
up: setup build $(if $(filter spark,$(STACK)),spark) ## bring the stack up and verify it (STACK=local)
	@bin/ops up --stack $(STACK) --yes

down: programs ## remove the stack and all that it made, after asking (YES=1 does not ask, nor does DELETE_DATA=local, which lets its data go)
	@bin/ops down --stack $(STACK) $(if $(YES),--yes) $(delete)

check: static ## the fast part of the tests: format, vet, linters, the import rule, unit tests but the longest
	$(TEST) -short $(UNIT)

static:
	@files=$$(gofmt -l .); test -z "$$files" || { echo "not formatted, run gofmt -w on:" $$files >&2; exit 1; }
	go vet ./...
	$(LINT) staticcheck $$(go list ./... | grep -v '^weir/infra/weir') # which is generated
	go build -C .ci/tools/lint -o ../../../bin/imports ./imports && bin/imports ./...
	cd .ci/tools/lint && go test ./...

test: SETUP := --tests
test: setup build spark static ## all tests, end to end on containers too; ends with the slowest
	@rm -rf bin/times
	$(TEST) $(UNIT)
	@$(MAKE) --no-print-directory --jobs=2 shared own
	@$(MAKE) --no-print-directory alone
	@echo "the slowest tests:" && cat bin/times/*.json | $(LINT) gotestsum tool slowest --threshold 10s --num 25

# Most end-to-end tests share a cluster. Those in files with the constraint !shared have machines of their own, and run beside
# them. More at a time take longer together: each cluster that waits for a processor goes on asking.
.PHONY: shared own alone
shared:
	WEIR_E2E_BARE=e2e-shared WEIR_E2E_BARE_SUBNET=172.30.76.0/24 $(GOTEST) --format testname -- $(QUICK) -timeout 90m -tags shared -skip '$(ALONE)' ./testenv/...
own:
	WEIR_E2E_STACK=e2e-own $(GOTEST) --format testname -- $(QUICK) -timeout 90m -tags own ./testenv/e2e
alone:
	$(GOTEST) --format testname -- $(QUICK) -timeout 30m -run '$(ALONE)' ./testenv/e2e

PREFIX ?= /usr/local
# Not every shell does that in an argument.
override PREFIX := $(patsubst ~/%,$(HOME)/%,$(PREFIX))
OS = $(shell go env GOOS) $(shell go env GOARCH)

install: build ## install ops, with what it needs to work in any directory (PREFIX=/usr/local, DESTDIR=)
	@.ci/tools/package/stage.sh $(OS) "$(DESTDIR)$(PREFIX)"
	@echo "installed $(PREFIX)/bin/ops; the manual is in $(PREFIX)/share/doc/weir"
	@case "$(DESTDIR):$$PATH:" in /* | *":$(PREFIX)/bin:"*) ;; *) echo 'to find it: export PATH="$(PREFIX)/bin:$$PATH"' ;; esac

package: build spark ## make the packages for Linux and macOS in dist/
	@.ci/tools/package/package.sh dist

bench: setup build ## measure, against others (ROWS=install,noop; RESUME=1 after a stop; WRITE=1 for docs/reference/performance.md)
	@go build -o bin/bench ./testenv/bench
	@bin/bench $(if $(ROWS),-rows $(ROWS)) $(if $(RESUME),-resume) $(if $(WRITE),-write)

soak: SETUP := --tests
soak: setup build spark ## run for long under faults (WEIR_SOAK_ROUNDS=20), and fuzz the parsers (FUZZTIME=1m each)
	go test -timeout 26h -count 1 -v -tags soak -run 'Soak|CutOff|DiesWithin|Interrupted|Leaves|Instances|NotFit|ToTheLetter|FromAnArchive|TakenOver|NothingIsLost|ClosesUnderLoad|OpensAgain' ./testenv/e2e ./ops/drive ./jobs/popularity ./jobs/behavior ./jobs/spark
	@grep -roE '^func Fuzz[A-Za-z0-9]+' --include='*_test.go' . | sed -E 's|/[^/]*:func| |' | while read -r dir target; do \
	  go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) "$$dir" || exit 1; done

clean: ## remove what was built; not stacks, not their state
	rm -rf bin/ops bin/pulumi-resource-weir bin/jobs bin/bench bin/imports bin/times coverage.out

.PHONY: setup
setup:
	@testenv/setup.sh $(SETUP)
