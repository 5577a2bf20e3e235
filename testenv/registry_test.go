package testenv

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestEnsureImage_PullsBaseFromMirrorWithLogin(t *testing.T) {
	mirror := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "shop" || password != "secret" {
			w.Header().Set("WWW-Authenticate", `Basic realm="mirror"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusTooManyRequests)
		fmt.Fprint(w, `{"errors": [{"code": "TOOMANYREQUESTS", "message": "You have reached your pull rate limit."}]}`)
	}))
	defer mirror.Close()
	host, config := mirror.Listener.Addr().String(), t.TempDir()
	if err := os.WriteFile(config+"/docker-credential-cloud", []byte("#!/bin/sh\necho the session has expired; exit 1\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	authenticated := "cannot pull " + host + "/hub/debian:bookworm-slim: " + errRateLimit.Error()
	for _, c := range []struct{ login, failingHelper, want string }{
		{host, "registry.example", authenticated},
		{"https://" + host + "/v1/", "registry.example", authenticated},
		{host, host, "the session has expired"},
	} {
		text := fmt.Appendf(nil, `{"auths": {%q: {"auth": "c2hvcDpzZWNyZXQ="}}, "credHelpers": {%q: "cloud"}}`, c.login, c.failingHelper)
		if err := os.WriteFile(config+"/config.json", text, 0o600); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(testContext(t), os.Args[0])
		cmd.Env = append(os.Environ(), buildOnly+"=-mirrored", "PATH="+config, "DOCKER_CONFIG="+config, "TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX="+host+"/hub/")
		if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), c.want) {
			t.Errorf("%s: got %q, %v, want %q", text, out, err, c.want)
		}
	}
}

// buildOnly is the environment variable that makes the test binary build the image with a suffix and exit.
const buildOnly = "WEIR_TEST_BUILD"

func buildWithSuffix(ctx context.Context, suffix string) error {
	e, err := open(ctx)
	if err == nil {
		_, err = e.ensureImage(ctx, distribution{suffix: suffix, base: debian.base}, func(line string) { fmt.Println(line) })
	}
	return err
}

func TestDockerfile_BuildsMachine(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), imageTimeout)
	defer cancel()
	d := distribution{suffix: "-dockerfile", base: "weir-test-base:bookworm"}
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", d.imageRef(), d.base).Run() })
	sweep(t)
	base := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", `setsid --wait mmdebstrap --variant=minbase bookworm - | docker import - "$0"`, d.base)
	if out, err := base.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	e, s := testEngine(t, ctx), testSpec(t.TempDir(), 1)
	netCfg, err := s.parse()
	if err = errors.Join(err, e.imageFromRegistry(ctx, d, d.imageRef())); err == nil {
		_, _, err = e.ensureContainer(ctx, s, netCfg, d.imageRef())
	}
	if err != nil {
		t.Fatal(err)
	}
	run(t, ensure(t, ctx, s), "ops", "java -version && perl -MSocket -e 1 && sudo systemctl is-active ssh")
}
