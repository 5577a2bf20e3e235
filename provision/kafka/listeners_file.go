package kafka

import (
	"encoding/json"
	"slices"

	"weir/provision/kafka/internal/tokens"
	"weir/provision/kafka/listener"
	"weir/provision/machine"
)

// listenersFile is the name of the file that records the external listeners and the identity provider as they were
// declared. server.properties has only one broker's addresses, which are not enough to recover the stack file.
const listenersFile = "listeners.json"

type listenersRecord struct {
	ExternalListeners []ExternalListener `json:"externalListeners,omitempty"`
	OAuth             *OAuth             `json:"oauth,omitempty"`
}

// listenersFiles returns the record, or nothing if there is nothing to record. No service reads or watches it.
func (s Spec) listenersFiles() []machine.File {
	if len(s.ExternalListeners) == 0 && s.oauth() == nil {
		return nil
	}
	record := listenersRecord{s.ExternalListeners, s.oauth()}
	if record.OAuth != nil { // stating a default changes no file
		oauth := *record.OAuth
		if oauth.PrincipalClaim == tokens.DefaultClaim {
			oauth.PrincipalClaim = ""
		}
		oauth.AudienceClaim, record.OAuth = oauth.OtherAudienceClaim(), &oauth
	}
	text, _ := json.MarshalIndent(record, "", "  ") // it has only strings and numbers
	return []machine.File{s.Layout.ConfigFile(listenersFile, string(text)+"\n")}
}

// readListeners sets the fields from which [Spec.Endpoints] derives the listeners. lines holds a broker's settings,
// texts the files of its machine, and port the port of its first listener.
func (s *Spec) readListeners(lines, texts map[string]string, port int) error {
	var record listenersRecord
	if file := s.Layout.ConfigDir + "/" + listenersFile; texts[file] != "" {
		if err := json.Unmarshal([]byte(texts[file]), &record); err != nil {
			return errorIn(file, err)
		}
	}
	s.TLS, s.Security, s.ExternalListeners = ReadTLS(lines), readSecurity(lines), record.ExternalListeners
	if s.Security != nil { // the first listener is the inter-broker one, and the controller port is derived
		port, s.ControllerPort, s.Security.OAuth = listener.Default().Port, 0, record.OAuth
	}
	s.Listeners = []Listener{{Name: Plaintext, Protocol: Plaintext, Port: port}}
	if own := readCustomListeners(lines, s.ExternalListeners); own != nil && s.TLS == nil {
		s.Listen(own)
	}
	return nil
}

// readCustomListeners returns a broker's custom listeners followed by the controller listener, or nil if the
// broker has only the default listener. Dedicated controllers define their listener in a separate file.
func readCustomListeners(lines map[string]string, external []ExternalListener) []Listener {
	s := Spec{ExternalListeners: external, ControllerProtocol: Plaintext}
	s.Listen(slices.DeleteFunc(listener.Read(lines), func(l Listener) bool {
		return slices.ContainsFunc(external, func(x ExternalListener) bool { return x.Name == l.Name })
	}))
	if !s.OwnListeners() {
		return nil
	}
	return append(s.Listeners, listener.ReadController(lines))
}
