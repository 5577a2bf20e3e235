module starter

go 1.27.0

require (
	github.com/pulumi/pulumi/sdk/v3 v3.276.0
	github.com/twmb/franz-go v1.22.6
	weir/infra v0.0.0
	weir/ops/testcluster v0.0.0
)

replace weir/infra => ./sdks/weir-weir

replace weir/ops/testcluster => ./testcluster
