package users

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	return []config.Key{
		{Name: "Config.users", How: config.Live, Risks: config.Access,
			Note: "removing a user revokes its ACLs immediately, even for existing connections"},
		{Name: "Config.defaultQuotas", How: config.Live, Risks: config.Access},
		{Name: "Config.externalUsers", How: config.Live, Risks: config.Access, Recovery: config.Lost},

		{Name: "User.authentication", How: config.Live,
			Note: "changing from `scram` revokes the user's passwords; client certificates stay valid until they " +
				"expire"},
		{Name: "User.subject", How: config.Live},
		{Name: "User.unmonitored", How: config.Live, Recovery: config.Lost,
			Note: "the metrics exporters restart"},
		{Name: "User.write", How: config.Live},
		{Name: "User.read", How: config.Live},
		{Name: "User.groups", How: config.Live},
		{Name: "User.streams", How: config.Live},
		{Name: "User.acls", How: config.Live},
		{Name: "User.quotas", How: config.Live},

		{Name: "ACL.allow", How: config.Live},
		{Name: "ACL.deny", How: config.Live},
		{Name: "ACL.topics", How: config.Live},
		{Name: "ACL.groups", How: config.Live},
		{Name: "ACL.transactionalIds", How: config.Live},
		{Name: "ACL.cluster", How: config.Live},
		{Name: "ACL.hosts", How: config.Live},
	}
}
