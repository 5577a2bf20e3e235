package verify

import (
	"os/exec"
	"strings"
	"testing"

	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
)

func TestLogOf_FiltersStartupNoise(t *testing.T) {
	command := report.LogOf(inventory.Machine{Name: "a"}, "weir-kafka.service")
	_, pattern, _ := strings.Cut(command, "grep -vE ")
	pattern, _, _ = strings.Cut(pattern, " | tail")
	lines := `Dec 24 16:00:01 a java[7]: [2026-12-24 16:00:01,000] INFO KafkaConfig values:
Dec 24 16:00:01 a java[7]:         authorizer.class.name =
Dec 24 16:00:01 a java[7]:         broker.id = 1
Dec 24 16:00:02 a java[7]: java.lang.RuntimeException: No readable meta.properties files found.
`
	filter := exec.Command("sh", "-c", "grep -vE "+strings.ReplaceAll(pattern, `'\''`, "'"))
	filter.Stdin = strings.NewReader(lines)
	if out, err := filter.Output(); err != nil || strings.Count(string(out), "\n") != 1 || !strings.Contains(string(out), "No readable") {
		t.Errorf("%s shows %q, %v; want the exception alone", command, out, err)
	}
}
