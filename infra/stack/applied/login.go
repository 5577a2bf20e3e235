package applied

import (
	"encoding/json"
	"maps"

	"weir/infra/stack/config"
)

type object = map[string]json.RawMessage

// WithLogin returns a copy of the record with another one's means of connecting to the machines: the ssh section, the SSH
// secrets, and the user and host key of each machine that has the same name and address in both. Operators have their own
// credentials, and a reinstalled machine has a new host key.
func (r Record) WithLogin(from Record) Record {
	const key = config.Namespace + config.KeyCluster
	var cluster, other object
	if json.Unmarshal(r.Config[key], &cluster) != nil || json.Unmarshal(from.Config[key], &other) != nil {
		return r
	}
	out := Record{r.Version, maps.Clone(r.Config), map[string]string{}}
	maps.Copy(out.Secrets, r.Secrets)
	for _, secret := range config.SecretKeys() {
		copyKey(out.Config, from.Config, config.Namespace+secret)
		copyKey(out.Secrets, from.Secrets, secret)
	}
	copyKey(cluster, other, "ssh")
	cluster["machines"] = withMachineLogins(cluster["machines"], other["machines"])
	out.Config[key], _ = json.Marshal(cluster) // it was decoded from JSON
	return out
}

func withMachineLogins(list, from json.RawMessage) json.RawMessage {
	var machines, others []object
	if json.Unmarshal(list, &machines) != nil || json.Unmarshal(from, &others) != nil {
		return list
	}
	identity := func(m object) string { return string(m["name"]) + string(m["address"]) }
	byIdentity := map[string]object{}
	for _, m := range others {
		byIdentity[identity(m)] = m
	}
	for _, m := range machines {
		if other := byIdentity[identity(m)]; other != nil {
			copyKey(m, other, "user")
			copyKey(m, other, "hostKey")
		}
	}
	list, _ = json.Marshal(machines) // they were decoded from JSON
	return list
}

// copyKey deletes the key if from does not have it.
func copyKey[V any](to, from map[string]V, key string) {
	if value, set := from[key]; set {
		to[key] = value
	} else {
		delete(to, key)
	}
}
