# Import rules for the top-level directories (see CONTRIBUTING.md). Any package may import the test
# helpers testenv/golden and testenv/child, because they do not create machines.
provision:
  files: ["**/provision/**"]
  listMode: lax
  allow: [weir/testenv/golden, weir/testenv/child]
  deny:
    weir/infra: provision must not depend on its callers
    weir/ops: provision must not depend on its callers
    weir/jobs: provision deploys jobs as opaque executables
    weir/testenv: provision accesses machines only through SSH
    github.com/pulumi: provision must work without the Pulumi engine
wire:
  files: ["**/provision/kafka/client/rawrequest/**"]
  listMode: lax
  deny:
    weir/: jobs import provision/kafka/client/rawrequest, so it must not depend on any other weir package
certificate-list:
  files: ["**/provision/kafka/security/clientcert/**"]
  listMode: lax
  allow: [weir/provision/kafka/client/rawrequest$]
  deny:
    weir/: jobs import provision/kafka/security/clientcert, so it must not depend on the rest of the deployment code
jobs:
  files: ["**/jobs/**"]
  listMode: lax
  # Jobs share only these two packages with the deployment code.
  allow: [weir/provision/kafka/client/rawrequest$, weir/provision/kafka/security/clientcert$, weir/testenv/golden, weir/testenv/child]
  deny:
    weir/infra: jobs run on the cluster and must not depend on the deployment code
    weir/ops: jobs run on the cluster and must not depend on the deployment code
    weir/provision: jobs run on the cluster and must not depend on the deployment code
    weir/testenv: jobs run on the cluster and must not depend on the deployment code
    github.com/pulumi: jobs run on the cluster and must not depend on the deployment code
testenv:
  files: ["**/testenv/*.go", "!$test"]
  listMode: lax
  allow: [weir/provision/message/hint$, weir/provision/remote/timeout$, weir/provision/workstation/filelock$]
  deny:
    weir/: testenv only creates machines; only its tests may import weir packages other than hint, timeout and filelock
days:
  files: ["**/testenv/days/**"]
  listMode: lax
  allow: [weir/testenv$]
  deny:
    weir/: the random days check weir independently, so they may use only its command line
    github.com/IBM/sarama: the random days need a client that weir does not use
infra:
  files: ["**/infra/**"]
  listMode: lax
  deny:
    weir/ops: infra declares resources and must not depend on the CLI
    weir/jobs: infra deploys jobs as opaque executables
machines:
  files: ["**/infra/**", "!**/infra/provider/container.go", "!**/infra/stack/containers/*.go"]
  listMode: lax
  allow: [weir/testenv/golden, weir/testenv/child]
  deny:
    weir/testenv: only the Machine resource and infra/stack/containers may manage containers
provider-adapters:
  files: ["**/infra/provider/internal/{adapter,recorder,siblings}/*.go"]
  listMode: lax
  allow: [weir/infra/provider/internal/recorder]
  deny:
    weir/infra/provider: the adapters know neither the state of an update nor any resource
    weir/provision/component: the adapters know no resource type
provider-update:
  files: ["**/infra/provider/internal/update/*.go"]
  listMode: lax
  allow: [weir/infra/provider/internal/adapter, weir/infra/provider/internal/recorder, weir/infra/provider/internal/siblings]
  deny:
    weir/infra/provider: the state of an update knows no resource; add a field to update.Rules instead
    weir/provision/component/catalog: the state of an update knows no resource type
components:
  files: ["**/infra/stack/component/**", "!$test"]
  listMode: lax
  deny:
    weir/infra/stack/catalog: the catalog lists the components, and passes them the ones that they need
    weir/infra/stack/parse: the parser iterates over the components
    weir/infra/stack/program: the program iterates over the components
    weir/infra/stack/recovery: recovery iterates over the components
generic:
  files: ["**/infra/stack/parse/*.go", "**/infra/stack/program/*.go", "**/infra/stack/recovery/*.go", "!$test"]
  listMode: lax
  allow: [weir/infra/stack/component/jobs, weir/infra/stack/component/kafka]
  deny:
    weir/infra/stack/component/: iterate over the catalog instead of naming a component
ops:
  files: ["**/ops/**"]
  listMode: lax
  allow: [weir/testenv/golden, weir/testenv/child]
  deny:
    weir/testenv: ops works with any kind of machine, and manages containers through infra
    weir/infra/weir: ops runs the Pulumi program, and only the program declares resources
provider:
  files: ["**/ops/**", "!**/ops/main.go", "!**/ops/internal/drive/*.go", "!**/ops/internal/simulator/*.go"]
  listMode: lax
  deny:
    weir/infra/provider: only ops/internal/drive, ops/main.go and the simulator may embed the provider
checks:
  files:
    - "**/ops/internal/components/**"
    - "!**/ops/internal/components/*/*cmd/*.go"
    - "**/ops/internal/inspect/{describe,doctor,status,verify}/**"
    - "**/ops/internal/machines/{reclaim,rollcmd,trim}/**"
    - "**/ops/internal/opsconn/**"
  listMode: lax
  # drive/state only parses the state file.
  allow: [weir/ops/internal/drive/state$]
  deny:
    weir/ops/internal/app: checks must not link the Pulumi engine; put a component's commands in its package NAMEcmd
    weir/ops/internal/drive: checks must not link the Pulumi engine
    weir/infra: checks must not link the Pulumi engine
    github.com/pulumi: checks must not link the Pulumi engine
simulator:
  files: ["**/*.go", "!**/ops/internal/simulator/**", "!$test"]
  listMode: lax
  deny:
    weir/ops/internal/simulator: the simulator imports package testing, and must not be linked into ops
testcluster:
  files: ["**/ops/testcluster/*.go", "**/ops/internal/tests/keeper/*.go", "**/provision/workstation/programs/*.go"]
  # Any other module would be added to the go.mod of every user.
  listMode: strict
  allow: [$gostd, weir/ops/testcluster$, weir/ops/internal/tests/keeper$, weir/provision/workstation/programs$]
