package temporary

import (
	"encoding/json"
	"fmt"
	"regexp"

	"weir/infra/stack/config"
	"weir/ops/internal/drive/state"
	"weir/provision/kafka/access"
	"weir/provision/message/hint"
)

// clientInputs holds the inputs of a topic or a user. A value of Config is an object if it is a secret.
type clientInputs struct {
	Name              string
	Partitions        int32
	ReplicationFactor int16
	Config            map[string]any
	Rights            []access.ACL
	Quotas            map[string]float64
	Passwordless      bool
}

// readApplication returns the topics and users that a stack manages with a client's credentials, or nil without any.
func readApplication(name, file string, s state.State) (*model, error) {
	resources := s.ClientResources()
	if len(resources) == 0 {
		return nil, nil
	}
	m, err := readTeamFiles(nil)
	if err != nil {
		return nil, err
	}
	m.name = "stack " + name
	m.files = []string{file}
	m.Topics = nil
	m.Connect = nil
	m.Users = map[string]config.User{}
	m.differs("has weir's default broker settings, because the stack declares no cluster")
	for _, r := range resources {
		if r.ClusterID() != resources[0].ClusterID() {
			return nil, hint.Wrap(fmt.Errorf("stack %s has topics or users in several clusters", name),
				"declare one cluster's topics and users in a team file, and use --include")
		}
		var in clientInputs
		if err := json.Unmarshal(r.Inputs, &in); err != nil {
			return nil, hint.Wrap(fmt.Errorf("cannot read the inputs of resource %s: %w", r.Name(), err),
				"keep only its password secret")
		}
		if r.Type == state.TopicType {
			m.addTopic(in)
		} else {
			m.addUser(in)
		}
	}
	return m, nil
}

func (m *model) addTopic(in clientInputs) {
	t := config.Topic{Name: in.Name, Partitions: in.Partitions, ReplicationFactor: in.ReplicationFactor}
	t.Config = config.Settings{}
	for key, value := range in.Config {
		if text, plain := value.(string); plain {
			t.Config[key] = text
		} else {
			m.differs("omits the secret settings of", in.Name)
		}
	}
	for i, other := range m.Topics {
		if other.Name == t.Name { // two resources declare it
			m.Topics[i] = t
			return
		}
	}
	m.Topics = append(m.Topics, t)
}

// notInUsername matches the parts of a certificate's or token's subject that a stack file does not allow in a name.
var notInUsername = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

func (m *model) addUser(in clientInputs) {
	name := notInUsername.ReplaceAllString(in.Name, "-")
	if name != in.Name {
		m.differs("renames the users", fmt.Sprintf("%q to %s", in.Name, name))
	}
	for i := range in.Rights {
		if in.Rights[i].Host == "" {
			in.Rights[i].Host = access.Anywhere
		}
	}
	granted := access.PermissionsOf(access.WithoutDenials(in.Name, in.Rights))
	u := m.Users[name] // several resources can grant permissions to one user
	u.Write = append(u.Write, granted.Write...)
	u.Read = append(u.Read, granted.Read...)
	u.Groups = append(u.Groups, granted.Groups...)
	for _, rules := range granted.Rules {
		u.ACLs = append(u.ACLs, config.ACL(rules))
	}
	if len(in.Quotas) > 0 {
		u.Quotas = in.Quotas
	}
	if in.Passwordless {
		u.Authentication = access.MTLS
	}
	m.Users[name] = u
}
