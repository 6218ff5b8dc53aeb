using static ActorCluster.Core.Sagas.SagaCursor;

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
        WriteMany(block, flow.Open, open =>
        {
            block.Number(open.Step);
            block.Number(open.Attempt);
            block.Number(open.DueUnixMs);
            block.Octet((byte)open.Wait);
        });
        WriteMany(block, flow.Done, step => block.Number(step));
        WriteMany(block, flow.Inbox, message =>
        {
            block.Number(message.Step);
            block.Bytes(message.Data.Span);
        });
        WriteMany(block, flow.Children, block.Text);
    }

    public static SagaFlow Read(ref CompactReader reader) => new(ReadPlan(ref reader))
    {
        Gate = (SagaWait)reader.Octet(),
        Ticket = reader.Number(),
        Open = ReadMany(ref reader, static (ref CompactReader each) =>
            new OpenStep((int)each.Number(), (int)each.Number(), each.Number(), (SagaWait)each.Octet())),
        Done = ReadMany(ref reader, static (ref CompactReader each) => (int)each.Number()),
        Inbox = ReadMany(ref reader, static (ref CompactReader each) => new SagaMessage((int)each.Number(), each.Bytes().ToArray())),
        Children = ReadMany(ref reader, static (ref CompactReader each) => each.Text()),
    };

    private static void Write(RecordWriter block, SagaPlan plan)
    {
        block.Number(plan.Version);
        WriteMany(block, plan.Parallel, step => block.Number(step));
        block.Number((plan.Pivot + 1) ?? 0);
        WriteMany(block, plan.Subscriptions, each =>
        {
            block.Number(each.Step);
            block.Text(each.Topic);
            block.Text(each.Name);
            block.Text(each.Key);
        });
        block.Number(plan.StartAtUnixMs);
        block.Number(plan.Limit);
        block.Number(plan.KeyLimit);
        block.Text(plan.Key);
        block.Text(plan.Parent ?? "");
        block.Number(plan.Depth);
    }

    private static SagaPlan ReadPlan(ref CompactReader reader) => new()
    {
        Version = (int)reader.Number(),
        Parallel = ReadMany(ref reader, static (ref CompactReader each) => (int)each.Number()),
        Pivot = (int)reader.Number() is > 0 and var pivot ? pivot - 1 : null,
        Subscriptions = ReadMany(ref reader, static (ref CompactReader each) =>
            new SagaSubscription((int)each.Number(), each.Text(), each.Text(), each.Text())),
        StartAtUnixMs = reader.Number(),
        Limit = (int)reader.Number(),
        KeyLimit = (int)reader.Number(),
        Key = reader.Text(),
        Parent = reader.Text() is { Length: > 0 } parent ? parent : null,
        Depth = (int)reader.Number(),
    };

    private static void WriteMany<T>(RecordWriter block, IReadOnlyList<T> items, Action<T> write)
    {
        block.Number(items.Count);
        foreach (var item in items)
        {
            write(item);
        }
    }
}
