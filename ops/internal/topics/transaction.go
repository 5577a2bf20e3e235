package topics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/transaction"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

func (a commands) transactionCommand() *cobra.Command {
	c := &cobra.Command{Use: "transaction", Short: "List, describe and abort transactions"}
	return app.Subcommands(c, a.listTransactionsCommand(), a.describeTransactionCommand(), a.abortTransactionCommand())
}

func (a commands) listTransactionsCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "list", Short: "List the open transactions", Args: cobra.NoArgs,
		Long: `List the open transactions, with their first offset in each partition. A read_committed consumer
cannot read past that offset until the transaction ends.

The state is Hanging if no coordinator tracks the transaction, so that it never times out. It is
Unknown if a broker is down or a permission is missing. In both states, the age counts from the
timestamp of the producer's last record. Transactional ids that you may not describe are omitted.`,
	}
	hanging := c.Flags().Bool("hanging", false, "list only the transactions that are hanging or may be")
	idle := c.Flags().Bool("all", false, "also list the transactional ids that have no open transaction")
	c.MarkFlagsMutuallyExclusive("hanging", "all")
	write := func(w io.Writer, all []transaction.Transaction, style table.Style) error {
		return a.writeTransactions(w, style, true, all...)
	}
	return app.Query(a.App, c, write, func(ctx context.Context, s *opsconn.Session, _ []string) ([]transaction.Transaction, []string, error) {
		view, err := s.View(ctx)
		if err != nil {
			return nil, nil, err
		}
		view, _, _ = topic.Logs(ctx, s, view, func(cluster.Partition) bool { return true }) // waits for changing leaders
		all, problems := transaction.Cluster{Access: s.Access(), View: view}.List(ctx, *idle)
		if *hanging {
			all = slices.DeleteFunc(all, transaction.Transaction.Tracked)
		}
		return all, problems, nil
	})
}

// transactionFinder returns the transaction that a command's argument or flags select.
type transactionFinder func(context.Context, *opsconn.Session, []string) (transaction.Cluster, transaction.Transaction, error)

// selectTransaction lets c select a transaction by its id, or by its first record, because a hanging one may have no id.
func selectTransaction(c *cobra.Command) transactionFinder {
	var at transaction.Partition
	c.Flags().StringVar(&at.Topic, "topic", "", "select the transaction by its first record in this `topic`")
	c.Flags().Int32VarP(&at.ID, "partition", "p", 0, "the partition of that record")
	c.Flags().Int64Var(&at.FirstOffset, "start-offset", 0, "the `offset` of that record")
	c.MarkFlagsRequiredTogether("topic", "partition", "start-offset")
	c.Args = func(c *cobra.Command, args []string) error {
		if (at.Topic == "") == (len(args) == 0) {
			return errors.New("expected either a transactional id, or --topic, --partition and --start-offset")
		}
		return app.AtMostOne(c, args)
	}
	return func(ctx context.Context, s *opsconn.Session, args []string) (on transaction.Cluster, t transaction.Transaction, err error) {
		on.Access = s.Access()
		if on.View, err = s.View(ctx); err != nil {
			return on, t, err
		}
		partitions := on.View.With(func(p cluster.Partition) bool { return p.Key() == at.Key() })
		if len(args) == 0 {
			r := on.Open(ctx, partitions)
			i := slices.IndexFunc(r.Transactions, func(t transaction.Transaction) bool { return slices.Contains(t.Partitions, at) })
			if i < 0 {
				return on, t, cmp.Or(r.Err(), hint.Wrap(fmt.Errorf("no open transaction starts at offset %d of %s", at.FirstOffset, at.Key()), "list them with `ops transaction list`"))
			}
			t = r.Transactions[i]
		} else if t, err = on.Describe(ctx, args[0]); err != nil {
			return on, t, err
		}
		if t.Tracked() { // add the first offsets of all its partitions
			for _, open := range on.Open(ctx, on.Partitions(t)).Transactions {
				if open.Tracked() && open.ID == t.ID && open.Start.Equal(t.Start) {
					t = open
				}
			}
		}
		return on, t, nil
	}
}

func (a commands) describeTransactionCommand() *cobra.Command {
	c := &cobra.Command{Use: "describe [TRANSACTIONAL_ID]", Short: "Show a transaction's state, producer and partitions"}
	find := selectTransaction(c)
	write := func(w io.Writer, t transaction.Transaction, style table.Style) error {
		return a.writeTransactions(w, style, true, t)
	}
	return app.Query(a.App, c, write, func(ctx context.Context, s *opsconn.Session, args []string) (transaction.Transaction, []string, error) {
		_, t, err := find(ctx, s, args)
		return t, nil, err
	})
}

func (a commands) abortTransactionCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "abort [TRANSACTIONAL_ID]", Short: "Abort a transaction that blocks consumers",
		Long: `Abort a transaction, so that read_committed consumers skip its records and continue.

If a coordinator tracks the transaction, the command fences its producer, and the coordinator aborts
it in all partitions. This requires Write on the transactional id. A hanging transaction gets an
abort marker in the selected partition instead, which requires Alter on the cluster. The command
refuses a transaction in the state Unknown, and one that has changed since it was shown.`,
		Example: `  ops transaction abort billing-1
  ops transaction abort --topic orders --partition 0 --start-offset 1200`,
	}
	find, k, format := selectTransaction(c), app.ConsentFlags(c), app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
			on, t, err := find(ctx, s, args)
			if err != nil {
				return err
			}
			if err := t.CanAbort(); err != nil {
				return err
			}
			return a.abortTransaction(ctx, k, *format, on, t)
		})
	}
	return c
}

func (a commands) abortTransaction(ctx context.Context, k *app.Consent, f app.Format, on transaction.Cluster, t transaction.Transaction) error {
	err := a.Show(f, t, func(w io.Writer, style table.Style) error { return a.writeTransactions(w, style, false, t) })
	if err != nil {
		return err
	}
	var steps []string
	if t.Fences() {
		steps = append(steps, "fencing its producer")
		a.Console.Warn("fencing aborts the producer's current transaction in all partitions; if the producer is running, it fails and may need a restart")
	}
	if t.State == transaction.Hanging {
		steps = append(steps, "writing an abort marker to "+t.Partitions[0].Key().String())
		a.Console.Warn("no coordinator tracks this transaction; if its producer committed it in other partitions, it stays committed there")
	}
	what := fmt.Sprintf("%s by %s", t, strings.Join(steps, " and "))
	return a.Change(ctx, k, "abort "+what+", so that read_committed consumers never receive its records", func() error {
		if err := on.Abort(ctx, t); err != nil {
			return err
		}
		after, err := on.AwaitEnd(ctx, t)
		if err != nil {
			return fmt.Errorf("requested the abort of %s, but cannot confirm it: %w", what, err)
		}
		fmt.Fprintln(a.Console.Err, "aborted "+what)
		for _, p := range on.Partitions(t) {
			text := fmt.Sprintf("%s: the last stable offset is now %d", p, after.Offsets[p.Key()].Stable)
			if next, blocked := after.Blocking(p.Key()); blocked {
				text += fmt.Sprintf(", where %s is still open", next)
			}
			fmt.Fprintln(a.Console.Err, text)
		}
		return nil
	})
}

func (a commands) writeTransactions(w io.Writer, style table.Style, hints bool, all ...transaction.Transaction) error {
	if len(all) == 0 {
		_, err := fmt.Fprintln(w, "no transactions found")
		return err
	}
	orDash := func(known bool, value any) string { return map[bool]string{true: fmt.Sprint(value), false: "-"}[known] }
	out, notes := &table.Table{Style: style}, ""
	out.Head("TRANSACTIONAL ID", "STATE", "PRODUCER", "EPOCH", "AGE", "TIMEOUT", "PARTITION@FIRST OFFSET")
	for _, t := range all {
		var partitions []string
		for _, p := range t.Partitions {
			partitions = append(partitions, strings.TrimSuffix(fmt.Sprintf("%s@%d", p.Key(), p.FirstOffset), "@-1"))
		}
		add, listed := out.Row, phrase.List(partitions)
		if len(all) == 1 {
			listed = strings.Join(partitions, ", ")
		}
		if t.State == transaction.Hanging {
			if add = out.BadRow; hints {
				notes += hint.Line("a hanging transaction never times out; preview its abort with `ops transaction abort "+t.Selector()+" --dry-run`") + "\n"
			}
		} else if t.Reason != "" {
			notes += table.Clean(listed+" is unknown: "+t.Reason) + "\n"
		}
		add(cmp.Or(t.ID, "-"), t.State, orDash(t.ProducerID >= 0, t.ProducerID), orDash(t.ProducerID >= 0, t.ProducerEpoch),
			orDash(t.Open() && !t.Start.IsZero(), t.Age(a.Console.Now())), orDash(t.Tracked(), t.Timeout()), cmp.Or(listed, "-"))
	}
	if _, err := out.WriteTo(w); err != nil {
		return err
	}
	_, err := io.WriteString(w, notes)
	return err
}
