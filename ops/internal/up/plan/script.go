package plan

import (
	"fmt"
	"io"
	"strings"

	"weir/ops/internal/ui/table"
)

// WriteScripts writes the scripts that would be sent to each machine. Each script is preceded by a comment that
// names its machine and its payloads.
func WriteScripts(to io.Writer, d Document) error {
	var out strings.Builder
	for _, r := range d.Resources {
		for _, m := range r.Machines {
			for _, s := range m.Scripts {
				fmt.Fprintf(&out, "#### %s %s: %s: %s, as root\n", r.Type, table.Clean(r.Name), table.Clean(m.Machine), s.Step)
				for _, p := range s.Payloads {
					digest := p.SHA256
					if digest == "" {
						digest = "[secret]"
					}
					fmt.Fprintf(&out, "#### stdin: %s, %d bytes, sha256 %s\n", table.Clean(p.Name), p.Bytes, digest)
				}
				for line := range strings.Lines(s.Text) {
					out.WriteString(table.Printable(line) + "\n")
				}
				out.WriteString("\n")
			}
			if m.Unreachable != "" {
				fmt.Fprintf(&out, "#### %s %s: %s: not inspected: %s\n\n", r.Type, table.Clean(r.Name), table.Clean(m.Machine), table.Clean(m.Unreachable))
			}
		}
	}
	_, err := io.WriteString(to, out.String())
	return err
}
