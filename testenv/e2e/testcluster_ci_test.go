package e2e

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"weir/testenv"
)

// newRunner returns the shells of root and of an ordinary user, who has ops, confluent-kafka and the machine image in $IMAGE.
func newRunner(t *testing.T) (root, user guest) {
	image, err := testenv.EnsureImage(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	root = newGuest(t)
	root.must(t, 0, `cp -R "$REPO/bin/python" . && cp "$REPO"/testenv/e2e/testdata/compose/* tests/ && chmod -R a+rX python tests`)
	return root, root.withEngine(t).in("tests", "PYTHONPATH="+root.dir+"/python", "IMAGE="+image)
}

// jobOptions are the arguments of docker run for a CI job on the default bridge, with paths that the engine's host does not have.
const jobOptions = `--user "$(id -u)" --group-add "$(stat -c %g /var/run/docker.sock)" -v /var/run/docker.sock:/var/run/docker.sock \
-v /usr:/usr:ro -v "$PWD/..:/weir-job" -w /weir-job/tests -e HOME=/weir-job/home -e PATH=/weir-job/bin:/usr/bin -e WEIR_SLOW \
-e WEIR_CACHE=/weir-job/home/cache -e WEIR_FETCHED=/weir-job/fetched -e PYTHONPATH=/weir-job/python "$IMAGE" `

// behindTCP returns the shell in a network namespace, whose only listener leads to the engine.
func (g guest) behindTCP(t *testing.T) guest {
	const address = "127.0.0.1:24000"
	return g.in(".", "DOCKER_HOST=tcp://"+address).isolated(t, func(ctx context.Context, ready chan<- error) {
		listener, err := net.Listen("tcp", address)
		if ready <- err; err == nil {
			go relayToHost(listener, "unix", "/var/run/docker.sock")
			<-ctx.Done()
			_ = listener.Close()
		}
	})
}

// wantNothingLeft checks the engine for the user's clusters, and the user's home for project directories.
func wantNothingLeft(t *testing.T, user guest) {
	t.Helper()
	const format = ` --format '{{.Label "weir.project"}}'`
	wantNone(t, user.must(t, 0, "docker ps -a"+format+"; docker network ls"+format+`; find "$HOME" -path '*/weir/tests/*'`), filepath.Dir(user.dir), "/weir-job")
	if _, err := os.Stat("/weir-job"); err == nil {
		t.Error("got /weir-job on the engine's host, want it only in the job")
	}
}

func testOpsTest_RunsInCIJobs(t *testing.T) {
	const example = "ops test --brokers 3 --include shop.yaml -- python3 -m unittest"
	_, user := newRunner(t)
	t.Run("host", func(t *testing.T) { t.Log(user.must(t, 0, example)) })
	t.Run("socket", func(t *testing.T) { t.Log(user.must(t, 0, "docker run --rm "+jobOptions+example)) })
	t.Run("tcp", func(t *testing.T) { t.Log(user.behindTCP(t).must(t, 0, example)) })
	wantNothingLeft(t, user)
}

func testOpsTest_ServesContainers(t *testing.T) {
	root, user := newRunner(t)
	app := stackName + "-application"
	defer root.must(t, 0, "docker rm -f "+app)
	output := user.in(".", "APP="+app, "TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX=127.0.0.1:24001/hub").must(t, 0, `ops test --include shop.yaml -- sh -ec '
$(command -v docker-compose || echo docker compose) -f compose.yaml -f compose.override.yaml run --rm -T shop
docker run --rm --network none --user 65532 -v "$KAFKA_CA_FILE:/ca.pem:ro" -v "$KAFKA_CLIENTS_DIR:/clients:ro" "$IMAGE" wc /ca.pem /clients/shop/client.properties
stat -c mode=%a "$WEIR_ROOT"
docker run -d --name "$APP" --network "$KAFKA_DOCKER_NETWORK" "$IMAGE" sleep infinity'
docker inspect --format 'running={{.State.Running}}' "$APP"`)
	wantAll(t, output, "delivered", "mode=700", "running=true")
	wantNothingLeft(t, user)
}

// Compose reuses a container whose configuration is unchanged, although the first run has deleted its network.
func testOpsTest_RunsComposeTwice(t *testing.T) {
	_, user := newRunner(t)
	const compose = "$(command -v docker-compose || echo docker compose) -f unchanged.yaml "
	defer user.must(t, 0, "KAFKA_DOCKER_NETWORK=none "+compose+"rm --force")
	for range 2 {
		wantAll(t, user.must(t, 0, "ops test -- "+compose+"up --exit-code-from app"), "connected")
	}
	wantNothingLeft(t, user)
}

func testOpsTest_FeedsConsumer(t *testing.T) {
	_, user := newRunner(t)
	user.edit(t, "shop.yaml", "write: [shop.orders]", "read: [billing.invoices]")
	output := user.must(t, 7, `ops test --include shop.yaml -- sh -ec '
echo invoice | ops console producer --client-config "$KAFKA_CLIENTS_DIR/$KAFKA_FIXTURES_USER" billing.invoices
ops console consumer --client-config "$KAFKA_CLIENT_PROPERTIES" billing.invoices --from-beginning --to-end | sed s/^/read:/
sed "s/username=./&other/" "$KAFKA_CLIENT_PROPERTIES" | ops topic list --client-config /dev/stdin || true
echo "GOFLAGS=$GOFLAGS"; exit 7'`)
	wantAll(t, output, "undeclared topics billing.invoices", "read:invoice", "refused a login", "shop has no write permission", "GOFLAGS=-count=1")
}

func testOpsTest_FillsCache(t *testing.T) {
	_, user := newRunner(t)
	for name, shell := range map[string]guest{"mounted": user, "copied": user.behindTCP(t)} {
		t.Run(name, func(t *testing.T) {
			output := shell.must(t, 0, `export WEIR_CACHE="$HOME/empty"; ops test -- true
ls -l "$WEIR_CACHE"/machines/*.jsa; tar -cf "$HOME/cache.tar" -C "$WEIR_CACHE" .; rm -rf "$WEIR_CACHE"`)
			t.Log(output)
			wantAll(t, output, ": packing")
		})
	}
}

// Two runners then start concurrently, and at least one of them finds the canceled job's cluster.
func testOpsTest_SharesEngine(t *testing.T) {
	root, user := newRunner(t)
	job := stackName + "-job"
	defer root.must(t, 0, "docker rm -f "+job+" || true")
	user.must(t, 0, "docker run -d --name "+job+" "+jobOptions+`ops test -- sh -c 'echo "stack=$PULUMI_STACK"; sleep infinity'`)
	var found []string
	eventuallyWithin(t, opsTimeout, "the job's cluster is ready", func() bool {
		found = regexp.MustCompile(`stack=(\S+)`).FindStringSubmatch(user.must(t, 0, "docker logs "+job+"; docker top "+job+" >/dev/null"))
		return found != nil
	})
	user.must(t, 0, "docker rm -f "+job)
	eventuallyWithin(t, time.Minute, "the canceled job's machine stops", func() bool {
		s, err := testenv.Inspect(t.Context(), found[1], "kafka-1")
		return err == nil && !s.Running
	})
	output := user.must(t, 0, `for cache in .cache other; do XDG_CACHE_HOME="$HOME/$cache" ops test -- true && echo passed & done; wait`)
	if got := strings.Count(output, "passed"); got != 2 {
		t.Errorf("got %d passing runners, want 2\n%s", got, output)
	}
	wantAll(t, output, "removed cluster "+found[1])
	wantNothingLeft(t, user)
}
