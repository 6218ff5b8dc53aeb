using ActorCluster.Core.Records;

namespace ActorCluster.Core.Sagas;

/// <summary>
/// A <see cref="SagaFlow"/> in a snapshot.
/// <code>
/// flow := plan gate ticket count (step attempt due wait)… count done… count (step data)… count child…
/// plan := version count parallel… pivot+1 count (step topic name key)… start-at limit key-limit key parent depth
/// </code>
/// </summary>
internal static class FlowCoding
{
    public static void Write(RecordWriter block, SagaFlow flow)
    {
        Write(block, flow.Plan);
        block.Octet((byte)flow.Gate);
        block.Number(flow.Ticket);
        block.List(flow.Open, static (to, open) =>
        {
            to.Numbers(open.Step, open.Attempt, open.DueUnixMs);
            to.Octet((byte)open.Wait);
        });
        block.List(flow.Done, static (to, step) => to.Number(step));
        block.List(flow.Inbox, static (to, message) =>
        {
            to.Number(message.Step);
            to.Bytes(message.Data.Span);
        });
        block.Texts(flow.Children);
    }

    public static SagaFlow Read(ref CompactReader reader) => new(ReadPlan(ref reader))
    {
        Gate = (SagaWait)reader.Octet(),
        Ticket = reader.Number(),
        Open = reader.List(static (ref each) =>
            new OpenStep((int)each.Number(), (int)each.Number(), each.Number(), (SagaWait)each.Octet())),
        Done = reader.List(static (ref each) => (int)each.Number()),
        Inbox = reader.List(static (ref each) => new SagaMessage((int)each.Number(), each.Bytes().ToArray())),
        Children = reader.Texts(),
    };

    private static void Write(RecordWriter block, SagaPlan plan)
    {
        block.Number(plan.Version);
        block.List(plan.Parallel, static (to, step) => to.Number(step));
        block.Number((plan.Pivot + 1) ?? 0);
        block.List(plan.Subscriptions, static (to, each) =>
        {
            to.Number(each.Step);
            to.Text(each.Topic);
            to.Text(each.Name);
            to.Text(each.Key);
        });
        block.Numbers(plan.StartAtUnixMs, plan.Limit, plan.KeyLimit);
        block.Text(plan.Key);
        block.Text(plan.Parent ?? "");
        block.Number(plan.Depth);
    }

    private static SagaPlan ReadPlan(ref CompactReader reader) => new()
    {
        Version = (int)reader.Number(),
        Parallel = reader.List(static (ref each) => (int)each.Number()),
        Pivot = (int)reader.Number() is > 0 and var pivot ? pivot - 1 : null,
        Subscriptions = reader.List(static (ref each) => new SagaSubscription((int)each.Number(), each.Text(), each.Text(), each.Text())),
        StartAtUnixMs = reader.Number(),
        Limit = (int)reader.Number(),
        KeyLimit = (int)reader.Number(),
        Key = reader.Text(),
        Parent = reader.Text() is { Length: > 0 } parent ? parent : null,
        Depth = (int)reader.Number(),
    };
}
