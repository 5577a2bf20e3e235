package e2e

import (
	"regexp"
	"strings"
	"testing"
)

func testNoRoute_CopyEnforcesACLs(t *testing.T) {
	user := newGuest(t).withoutRoute(t).in("tests")
	output := user.must(t, 1, `ops test --stack prod --include shop.yaml -- sh -c '
echo order | ops console producer --client-config "$KAFKA_CLIENT_PROPERTIES" shop.orders &&
ops console consumer shop.orders --from-beginning --to-end | sed s/^/read:/ &&
ops console consumer --client-config "$KAFKA_CLIENTS_DIR/shop" shop.refunds --to-end'`)
	wantAll(t, output, "pass --like prod", "ready at 127.0.0.1:", "replication factor 1 for shop.orders", "read:order",
		"shop was denied Describe on topic shop.refunds", `read: ["shop.refunds"]`)
}

var printedGrant = regexp.MustCompile(`(?:read|write): \[.*\]`)

// Each of the manual's tests fails without its ACL, and passes with the printed lines.
func testNoRoute_ExamplesNeedTheirACL(t *testing.T) {
	root := newGuest(t)
	user := root.withoutRoute(t).in("tests", "PYTHONPATH="+root.dir+"/python")
	module := root.in("tests").must(t, 0, `cp -R "$REPO/bin/python" .. && go mod init shop && go mod edit -require weir@v0.0.0 -replace weir="$REPO" &&
go mod tidy 2>/dev/null && go test -c -tags integration && chmod -R a+rX . ../python && cat go.mod`)
	t.Log(module)
	wantNone(t, module, "pulumi", "testcontainers", "sarama")
	for language, test := range map[string]string{"Go": "./shop.test", "Python": "ops test --brokers 3 --include shop.yaml -- python3 -m unittest"} {
		t.Run(language, func(t *testing.T) {
			const unrelated = "groups: [shop]"
			root.must(t, 0, `cp "$REPO/docs/examples/tests/shop.yaml" tests/`)
			user.edit(t, "shop.yaml", "write: [shop.orders]", unrelated)
			output := user.must(t, 1, test)
			if wantAll(t, output, "AUTHORIZATION_FAILED", "shop was denied"); language == "Go" {
				wantAll(t, output, "kafka-1: [", "kafka-3: [")
			}
			user.edit(t, "shop.yaml", unrelated, strings.Join(printedGrant.FindAllString(output, -1), "\n    "))
			user.must(t, 0, test)
		})
	}
}

func testNoRoute_StackSurvivesRestarts(t *testing.T) {
	const stack = "e2e-no-route"
	cleanUpContainers(t, stack)
	user := newGuest(t).withoutRoute(t).in("home")
	output := user.must(t, 0, "ops init "+stack+" --containers 3 --zookeeper=false && ops up --yes")
	wantAll(t, output, "is healthy", "bootstrap servers   127.0.0.1:", "ops open")
	user.must(t, 0, "ops fault kill weir-2 && ops fault heal weir-2 && ops verify --exit-when-healthy --only machines,brokers,listeners,partitions && ops roll --yes --only weir-1")
	wantAll(t, user.must(t, 0, "ops topic list --bootstrap-server "+publishedAddress.FindString(output[strings.Index(output, "bootstrap servers"):])), "user-behavior-topic")
	wantAll(t, user.must(t, 0, "ssh -F .weir/"+stack+"/ssh_config weir-2 hostname"), "weir-2")
	for _, page := range []string{"--job popularity", "monitoring"} {
		wantAll(t, user.must(t, 0, "ops open "+page+` --port 18080 & trap 'kill $!; wait' EXIT
curl -fsSL --retry 30 --retry-delay 1 --retry-connrefused http://127.0.0.1:18080/`), "<title>")
	}
}
