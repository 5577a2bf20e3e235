package main

import (
	"encoding/json"
	"os"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/weir"
)

// team has the fields of teamFile in package e2e, which documents them.
type team struct {
	Topics map[string]map[string]string
	Users  map[string]map[string]any
	LookUp string
}

// declareTeam declares what team.json describes, with the provider's credentials.
func declareTeam(ctx *pulumi.Context) error {
	var d team
	text, err := os.ReadFile("team.json")
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &d); err != nil {
		return err
	}
	for name, config := range d.Topics {
		_, err := weir.NewTopic(ctx, name, &weir.TopicArgs{
			Name: pulumi.String(name), Partitions: pulumi.Int(2), ReplicationFactor: pulumi.Int(1),
			Config: pulumi.ToStringMap(config),
		})
		if err != nil {
			return err
		}
	}
	for name, inputs := range d.Users {
		var user weir.User
		if err := ctx.RegisterResource("weir:index:User", name, pulumi.ToMap(inputs), &user); err != nil {
			return err
		}
		ctx.Export(name, user.Login)
	}
	if d.LookUp != "" {
		return lookUp(ctx, d.LookUp)
	}
	return nil
}

// lookUp reads a topic in each way, and lets a user read it. The user's ACL is unknown in the first preview.
func lookUp(ctx *pulumi.Context, name string) error {
	one, err := weir.LookupTopic(ctx, &weir.LookupTopicArgs{Name: name})
	if err != nil {
		return err
	}
	all, err := weir.GetTopics(ctx, &weir.GetTopicsArgs{})
	if err != nil {
		return err
	}
	read, err := weir.GetTopic(ctx, "read", pulumi.ID(name), nil)
	if err != nil {
		return err
	}
	text, err := json.Marshal([]any{one, all.Topics})
	if err != nil {
		return err
	}
	ctx.Export("functions", pulumi.String(text))
	ctx.Export("partitions", read.Partitions)
	created, err := weir.NewTopic(ctx, "replies", &weir.TopicArgs{
		Name: pulumi.String("shop.replies"), Partitions: pulumi.Int(1), ReplicationFactor: pulumi.Int(1),
	})
	if err != nil {
		return err
	}
	_, err = weir.NewUser(ctx, "reader", &weir.UserArgs{
		Name: pulumi.String("shop-reader"), Read: pulumi.StringArray{read.Name, created.ID().ToStringOutput()},
	})
	return err
}
