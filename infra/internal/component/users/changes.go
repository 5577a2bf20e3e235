package users

import "weir/infra/internal/config"

// Changes implements [component.Component].
func (Component) Changes() config.Changes {
	return config.Changes{
		"Config.users": {How: config.Live, Note: "removing a user revokes its ACLs immediately, even for existing connections"},
	}.WithDefault(config.Change{How: config.Live}, config.User{}, config.ACL{})
}
