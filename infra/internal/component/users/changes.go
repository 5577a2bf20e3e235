package users

import "weir/infra/internal/config"

// Changes implements [component.Component].
func (Component) Changes() config.Changes {
	return config.Changes{
		"Config.users":         {How: config.Live, Note: "removing a user revokes its ACLs immediately, even for existing connections"},
		"Config.defaultQuotas": {How: config.Live},
		"User.unmonitored":     {How: config.Live, Note: "the metrics exporters restart"},
		"User.authentication":  {How: config.Live, Note: "changing from `scram` revokes the user's passwords; client certificates stay valid until they expire"},
	}.WithDefault(config.Change{How: config.Live}, config.User{}, config.ACL{}).
		WithRisk(config.Access, "Config.users", "Config.defaultQuotas")
}
