package e2e

import (
	"strings"
	"testing"
)

func (p *pipeline) refusesSharedSlot(t *testing.T) {
	defer p.setFile(t, p.stackFile(t, p.sections))
	_, connectors, _ := strings.Cut(p.sections, "    - name: orders\n")
	source, _, _ := strings.Cut(connectors, "    - name: copy\n")
	p.setFile(t, p.stackFile(t, p.sections+"    - name: payments\n"+strings.Replace(source, "topic.prefix: shop", "topic.prefix: pay", 1)))
	wantAll(t, p.mustOps(t, 2, "up", "--yes").stderr, "connectors orders and payments use the same replication slot")
}

func (p *pipeline) replicatesDeletes(t *testing.T) {
	p.source.mustExec(t, "delete from public.orders where id = 1")
	p.wantCopied(t)
}
