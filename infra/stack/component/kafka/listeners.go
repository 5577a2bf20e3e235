package kafka

import (
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/config"
	"weir/infra/weir"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/problem"
	"weir/provision/remote/address"
)

// declareListeners sets the inputs for the custom and external listeners, and for security.
func declareListeners(args *weir.KafkaArgs, s kafka.Spec) {
	var custom weir.KafkaListenerArray
	for _, l := range s.Listened() {
		custom = append(custom, weir.KafkaListenerArgs{Name: pulumi.String(l.Name), Protocol: pulumi.String(l.Protocol), Port: pulumi.Int(l.Port)})
	}
	args.Listeners = custom
	var external weir.KafkaExternalListenerArray
	for _, l := range s.ExternalListeners {
		var one weir.KafkaExternalListenerArgs
		carry.Copy(&one, l)
		external = append(external, one)
	}
	args.ExternalListeners = external
	if s.Security == nil {
		return
	}
	security := weir.KafkaSecurityArgs{Port: pulumi.IntPtr(s.Security.Port)}
	if s.Security.OAuth != nil {
		var oauth weir.KafkaOAuthArgs
		carry.Copy(&oauth, s.Security.OAuth)
		security.Oauth = oauth
	}
	args.Security = security
}

// describeListeners adds the listeners and the identity provider to the inventory.
func describeListeners(inv *inventory.Kafka, s kafka.Spec) {
	for _, l := range s.Listened() {
		inv.Listeners, inv.Login = append(inv.Listeners, inventory.Listener(l)), s.LoginFrom()
	}
	for _, e := range s.Endpoints().Of(kafka.ForExternalClients) {
		l := inventory.ExternalListener{Name: e.Name, Protocol: e.Protocol, Port: e.Port, Authentication: e.Authentication, Bootstrap: e.Bootstrap(), Advertised: map[string]string{}}
		for _, b := range s.Brokers {
			l.Advertised[b.Machine] = address.WithPort(e.Advertised(s.BrokerNode(b)))
		}
		inv.ExternalListeners = append(inv.ExternalListeners, l)
	}
	if s.TLS == nil {
		return
	}
	for _, e := range s.OwnKeyStores() {
		inv.OwnKeyStores = append(inv.OwnKeyStores, e.Name)
	}
	inv.TLS = &inventory.TLS{Port: s.TLS.Port, BrokersPort: s.TLS.BrokersPort}
	if s.Security == nil {
		return
	}
	inv.Port, inv.TLS.PasswordsPort = s.TLS.BrokersPort, s.Security.Port
	if s.Security.OAuth != nil {
		inv.OAuth = &inventory.OAuth{KeysFile: s.SigningKeysFile()}
		carry.Copy(inv.OAuth, s.Security.OAuth)
	}
}

// recoverListeners sets the keys that describe the listeners of a spec that was read from a machine.
func recoverListeners(k *config.Kafka, s kafka.Spec) {
	for _, l := range s.Listened() {
		k.Port, k.Listeners = 0, append(k.Listeners, config.Listener(l))
	}
	for _, l := range s.ExternalListeners {
		k.ExternalListeners = append(k.ExternalListeners, config.ExternalListener(l))
	}
	if s.TLS != nil {
		k.TLS = &config.TLS{Port: s.TLS.Port, BrokersPort: s.TLS.BrokersPort}
	}
	if s.Security != nil {
		k.Security = &config.Security{Port: s.Security.Port, OAuth: (*config.OAuth)(s.Security.OAuth)}
	}
}

// listenerWarnings warns about external listeners that anyone can use, and about signing keys that can be forged in transit.
func listenerWarnings(c config.Config) (warnings problem.List) {
	k := c.Kafka
	exposed := func(l config.ExternalListener) bool { return !c.Containers.Publishes(l) }
	if k.Security == nil && len(k.Listeners) == 0 && slices.ContainsFunc(k.ExternalListeners, exposed) {
		warnings.Add("kafka.externalListeners", "anyone who can reach these listeners has full access; restrict them with a firewall, or secure the cluster (docs/clients.md)")
	}
	if k.Security != nil && k.Security.OAuth != nil && strings.HasPrefix(strings.ToLower(k.Security.OAuth.JWKSURL), "http://") {
		warnings.Add("kafka.security.oauth.jwksUrl", "is not encrypted, so anyone who can alter that traffic can forge tokens; use HTTPS")
	}
	return warnings
}
