package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/provision/release"
)

const (
	npmInstall = `npm install --prefer-offline --ignore-scripts --no-audit --no-fund "$REPO"/dist/pulumi-weir-*.tgz`
	// exampleStack is the stack of the examples' containers.
	exampleStack = "e2e-examples"
)

// withPackage installs weir's package and the Pulumi CLI next to the examples.
func withPackage(t *testing.T) guest {
	cleanUpContainers(t, exampleStack)
	g := newGuest(t)
	g.must(t, 0, `WEIR_FORMATS='tar.gz plugin' "$REPO/.ci/tools/package/package.sh" dist "linux-$(go env GOARCH)"
tar -xzf dist/weir-*.tar.gz --strip-components 1
sdk=$(go -C "$REPO" list -m -f '{{.Dir}}' github.com/pulumi/pulumi/sdk/v3)
install "$(PATH=$REPO/bin:$PATH command -v pulumi)" "$sdk/python/cmd/pulumi-language-python-exec" "$REPO/testenv/e2e/testdata/languages/launch.sh" bin/
go build -C "$REPO" -o "$PWD/bin/pulumi-language-go" ./testenv/languagehost
for language in nodejs python; do ln bin/pulumi-language-go bin/pulumi-language-$language; done
sed -E -i "s#/usr/lib/weir#$PWD/lib/weir#; s#^runtime: .*(nodejs|python).*#runtime: {name: \1, options: {binary: launch.sh}}#" */Pulumi.yaml`)
	return g
}

// inStack returns the shell in an example, with a new stack whose state is in that directory.
func (g guest) inStack(t *testing.T, example string) guest {
	dir := g.dir + "/" + example
	g = g.in(example, "PULUMI_BACKEND_URL=file://"+dir, "PULUMI_HOME="+dir+"/home", "PULUMI_CONFIG_PASSPHRASE="+example,
		"PULUMI_SKIP_UPDATE_CHECK=true", "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION=true", "WEIR_SLOW="+busyHost)
	g.must(t, 0, "pulumi stack init dev")
	return g
}

// twoStacks holds root's shell in the platform's stack, and another user's shell in the application's.
type twoStacks struct{ platform, app guest }

func testExamples_PlatformAndApplication(t *testing.T) {
	root := withPackage(t)
	root.in("application").must(t, 0, `/usr/bin/python3 -m venv --without-pip venv
python3 -m pip --python venv/bin/python install --quiet --no-compile -r requirements.txt mypy==2.5.0 "$REPO"/dist/pulumi_weir-*.tar.gz
venv/bin/mypy --strict __main__.py && chown -R nobody . && chmod 700 ../platform`)
	s := twoStacks{root.inStack(t, "platform"), root.asNobody("--clear-groups").inStack(t, "application")}
	wantAll(t, s.app.must(t, pulumiFailed, "pulumi preview"), "set its bootstrapServers")
	s.platform.must(t, 0, npmInstall+" && node_modules/.bin/tsc --noEmit")
	s.platform.edit(t, "index.ts", `"platform"`, fmt.Sprintf("%q", exampleStack),
		"tls: {}", fmt.Sprintf(`jvmOptions: %q, config: {"offsets.topic.num.partitions": "3"}, tls: {}`, componentJVM))
	s.platform.must(t, 0, pulumiUp)
	step(t, "create", s.create)
	t.Run("look up", s.lookUp)
	t.Run("change", s.change)
	t.Run("import", s.importTopic)
	t.Run("reconfigure", s.reconfigure)
	t.Run("remove", s.remove)
}

// handOverLogin copies the platform's outputs to the application's config, and returns the password.
func (s twoStacks) handOverLogin(t *testing.T) (value string) {
	for _, key := range []string{"bootstrapServers", "caCertificate", "username", "saslMechanism", "password"} {
		value = strings.TrimSpace(s.platform.must(t, 0, "pulumi stack output --show-secrets "+key))
		s.app.in(".", "VALUE="+value).must(t, 0, `printf %s "$VALUE" | pulumi config set weir:`+key+map[bool]string{true: " --secret", false: " --plaintext"}[key == "password"])
	}
	return value
}

func (s twoStacks) wantRecords(t *testing.T) {
	t.Helper()
	if got := strings.Count(s.platform.must(t, 0, "ops console consumer shop.orders --from-beginning --to-end"), "order-"); got != 100 {
		t.Fatalf("got %d records, want 100", got)
	}
}

// refused checks that the preview of an edit fails.
func (s twoStacks) refused(t *testing.T, from, to string, reasons ...string) {
	t.Helper()
	s.app.edit(t, "__main__.py", from, to)
	defer s.app.edit(t, "__main__.py", to, from)
	wantAll(t, s.app.must(t, pulumiFailed, "pulumi preview"), reasons...)
}

func (s twoStacks) create(t *testing.T) {
	password := s.handOverLogin(t)
	wantAll(t, s.app.must(t, pulumiFailed, "cp Pulumi.dev.yaml wrong.yaml && pulumi preview --config-file wrong.yaml --config weir:password=wrong"), "check the credentials")
	s.refused(t, "shop.orders", "billing.orders", "missing permission: DescribeConfigs and Describe on topic billing.orders")
	s.refused(t, "factor=3", "factor=4", "the cluster has 3 brokers")
	s.app.edit(t, "__main__.py", "factor=3,", "factor=3, delete_data=True,")
	wantNone(t, s.app.must(t, 0, "pulumi up --yes --diff && pulumi stack export")+s.platform.must(t, 0, "pulumi stack export"), password)
	s.platform.must(t, 0, "seq -f order-%g 100 | ops console producer shop.orders")
	s.platform.must(t, 0, "pulumi preview --expect-no-changes")
}

// lookUp reads the topic in Python and in TypeScript, whose program gets the application's credentials for that.
func (s twoStacks) lookUp(t *testing.T) {
	const (
		preview = "pulumi preview --diff"
		python  = `cp __main__.py saved && cat ../look_up.py >>__main__.py && venv/bin/mypy --strict __main__.py && `
		node    = `cp index.ts saved && cat ../look-up.ts >>index.ts && node_modules/.bin/tsc --noEmit && `
	)
	s.platform.must(t, 0, `cp "$REPO"/testenv/e2e/testdata/languages/look* .. && chmod a+r ../look*`)
	for language, out := range map[string]string{
		"Python":     s.app.must(t, 0, python+preview+" && cp saved __main__.py"),
		"TypeScript": s.platform.must(t, 0, node+preview+" && cp saved index.ts"),
	} {
		t.Run(language, func(t *testing.T) {
			wantAll(t, out, "getTopic: shop.orders 3 3 604800000", "getTopics: shop.orders 3 3 604800000", "get: 3")
		})
	}
}

func (s twoStacks) change(t *testing.T) {
	s.refused(t, `"604800000"`, `"1"`, "an unknown number of records", "WEIR_EXPIRE_RECORDS=shop.orders pulumi up")
	s.refused(t, "factor=3", "factor=2", "which a client cannot change")
	s.app.edit(t, "__main__.py", "partitions=3", "partitions=5", "604800000", "904800000")
	s.app.must(t, 0, pulumiUp)
	wantAll(t, s.platform.must(t, 0, "ops topic describe shop.orders"), "5 partitions", "904800000")
}

func (s twoStacks) importTopic(t *testing.T) {
	const importAs = "pulumi import --yes --skip-preview --generate-code=false --protect=false weir:index:"
	s.platform.must(t, 0, "ops topic create shop.legacy --partitions 2 --config cleanup.policy=compact --yes")
	for resource, reason := range map[string]string{"Topic a shop.absent": "does not exist", "Topic b weir-verify": "missing permission", "User c shop": "missing permission"} {
		wantAll(t, s.app.must(t, pulumiFailed, importAs+resource), reason)
	}
	const legacy = `weir.Topic("legacy", name="shop.legacy", partitions=2, replication_factor=3, config={"cleanup.policy": "compact"})`
	s.app.must(t, 0, importAs+"Topic legacy shop.legacy && echo '"+legacy+"' >>__main__.py && pulumi preview --diff --expect-no-changes")
	s.app.edit(t, "__main__.py", legacy, "")
	wantAll(t, s.app.must(t, 0, pulumiUp), "topic shop.legacy and its records stay in the cluster")
}

// The topic has deleteData, so each replacement could delete its records.
func (s twoStacks) reconfigure(t *testing.T) {
	const password = "the-second-password"
	s.platform.edit(t, "index.ts", "    users: {", `    secrets: {"password.shop": "`+password+`"}, users: {`)
	s.platform.must(t, 0, pulumiUp+" && ops user password shop --revoke-old --yes && ops user credentials shop --dir ../application/client && chown -R nobody ../application/client")
	s.handOverLogin(t)
	wantNone(t, s.app.must(t, 0, `pulumi config set --plaintext weir:bootstrapServers "$(pulumi config get weir:bootstrapServers | cut -d, -f2)"
pulumi config set --plaintext weir:password `+password+`
cat client/ca.pem client/ca.pem | pulumi config set --plaintext weir:caCertificate && `+pulumiUp+" --diff && pulumi stack export"), "replaced", password)
	s.app.edit(t, "__main__.py", "import ", "import pulumi, ", "delete_data=True,", `delete_data=True, opts=pulumi.ResourceOptions(provider=weir.Provider("first", client_config="client")),`)
	s.app.must(t, 0, pulumiUp)
	s.wantRecords(t)
	s.app.edit(t, "__main__.py", `"first"`, `"second"`, "provider=", "delete_before_replace=True, provider=")
	s.app.must(t, 0, pulumiUp)
	s.app.edit(t, "__main__.py", `"second"`, `"third"`, `"orders"`, `"renamed"`)
	wantAll(t, s.app.must(t, 0, pulumiUp+" --refresh=false"), "keeps its records", "already exists with 100 records")
	s.wantRecords(t)
	for _, values := range [][]string{{"data=True", "data=False"}, {"data=False", "data=True"}} { // claims the adopted topic
		s.app.edit(t, "__main__.py", values...)
		s.app.must(t, 0, pulumiUp)
	}
}

func (s twoStacks) remove(t *testing.T) {
	const destroy = "pulumi destroy --yes --skip-preview"
	s.app.must(t, 0, `pulumi stack export >state.json && sed 's/"clusterId": "/&other/' state.json | pulumi stack import`)
	for _, line := range []string{"pulumi preview", destroy} {
		wantAll(t, s.app.must(t, pulumiFailed, line), "the topic is in cluster other")
	}
	s.wantRecords(t)
	s.app.must(t, 0, "pulumi stack import <state.json && "+destroy)
	eventually(t, "only the imported topic remains", func() bool {
		topics := s.platform.must(t, 0, "ops topic list")
		return strings.Contains(topics, "shop.legacy") && !strings.Contains(topics, "shop.orders")
	})
}

// No provider runs, so nothing can contact a cloud.
func testExamples_CloudWithMocks(t *testing.T) {
	g := newGuest(t).in("hetzner", "AWS_EC2_METADATA_DISABLED=true")
	g.must(t, 0, npmInstall+` && node_modules/.bin/tsc && cp "$REPO/testenv/e2e/testdata/languages/mocks.js" .`)
	inputs := g.must(t, 0, "node mocks.js")
	c, err := parse.Cluster(config.Source{Stack: "dev", Cluster: []byte(inputs), Offline: true})
	if err != nil || len(c.Machines) != 3 || c.Machines[2].Address != "10.20.1.13" || c.Machines[2].HostKey == "" ||
		len(catalog.Warnings(c)) > 0 {
		t.Errorf("got error %v for the inputs %s, want three machines with private addresses and host keys, and no warning", err, inputs)
	}
}

// Only Pulumi's own language host generates SDKs, so the test copies the one in the checkout.
func testExamples_Article(t *testing.T) {
	g := withPackage(t)
	g.must(t, 0, "cp -R share/weir/starter article")
	g = g.inStack(t, "article")
	g.edit(t, "main.go", "Containers:", fmt.Sprintf("Name: pulumi.String(%q), Containers:", exampleStack),
		"Heap:", fmt.Sprintf("JvmOptions: pulumi.String(%q), Heap:", quickJVM))
	g.must(t, 0, `pulumi plugin install resource weir 0.1.0 --file ../dist/pulumi-resource-weir-v0.1.0-linux-*.tar.gz
mkdir -p sdks/weir-weir && cp -R "$REPO/infra/weir" sdks/weir-weir/ && echo 'module weir/infra' >sdks/weir-weir/go.mod
go -C sdks/weir-weir mod edit -go 1.27.0
go mod tidy`)
	g.must(t, 1, `grep -rlF "$(dirname "$PWD")" --exclude-dir=home --exclude-dir=.pulumi .`)
	g.must(t, 0, "pulumi up --yes")
	wantAll(t, g.must(t, 0, "ops runs show last"), "/myid")
	wantAll(t, g.must(t, 0, "ops verify --only zookeeper,topics,jobs -o wide"), "2 of 2 followers", "job producer", "job popularity")
	g.must(t, 0, "ops preflight")
	g.edit(t, "main.go", `job("producer", "kafka-1"), `, "")
	wantAll(t, g.must(t, 0, "pulumi up --yes --skip-preview"), "the checks passed", "1 deleted")
	clone := g.cloneOfArticle(t)
	clone.must(t, 0, "pulumi preview --expect-no-changes")
	g.must(t, 0, "mv .weir ../weir-of-article")
	clone.must(t, 0, "pulumi preview --expect-no-changes && ops top")
	wantAll(t, clone.must(t, 0, "ops test --like dev -- ops topic list"), "user-behavior-topic")
	clone.must(t, 0, "pulumi destroy --yes --skip-preview && go test ./...")
}

// cloneOfArticle returns a colleague's shell, which has the same backend, passphrase and keys, but another home
// directory and its own plugin. The caches are shared to save time.
func (g guest) cloneOfArticle(t *testing.T) guest {
	home := filepath.Join(filepath.Dir(g.dir), "colleague")
	cache, err := release.DefaultDir()
	if err != nil {
		t.Fatal(err)
	}
	variables := strings.Fields(g.must(t, 0, `for v in GOCACHE GOMODCACHE GOPROXY GOENV; do echo "$v=$(go env $v)"; done`))
	variables = append(variables, "HOME="+home, "PULUMI_HOME="+home+"/.pulumi", "WEIR_CACHE="+cache)
	g.must(t, 0, "mkdir -p ../colleague/shop && cp -Rp .weir Pulumi*.yaml go.* *.go sdks testcluster ../colleague/shop")
	clone := g.in("../colleague/shop", variables...)
	clone.must(t, 0, `pulumi stack select dev
pulumi plugin install resource weir 0.1.0 --file ../../dist/pulumi-resource-weir-v0.1.0-linux-*.tar.gz`)
	return clone
}
