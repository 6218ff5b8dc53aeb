using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Sagas.Rows;

/// <summary>The fields of a saga that lists filter by.</summary>
/// <param name="Outline">Those that are public.</param>
/// <param name="Transitions">The length of its history.</param>
/// <param name="Waits">A bit for each <see cref="SagaWait"/> of its gate or its open steps.</param>
internal readonly record struct SagaSummary(SagaOutline Outline, int Transitions, int Waits)
{
    /// <summary>Differs after each change: a transition adds to the history, and a later saga with the same ID has other times.</summary>
    public long Stamp => unchecked((((Outline.StartedUnixMs * 1_000_003) + Outline.ChangedUnixMs) * 1_000_003) + Transitions);

    public static SagaSummary Of(SagaState saga) => new(
        new(saga.Id, saga.Definition, saga.Version, saga.Status, saga.Flow?.Plan.Parent, saga.StartedUnixMs, saga.ChangedUnixMs),
        saga.History.Count,
        saga.IsFinal ? 0
            : saga.Flow is { Gate: not SagaWait.None } flow ? 1 << (int)flow.Gate
            : FlowRules.OpenSteps(saga).Aggregate(0, (waits, open) => waits | (1 << (int)open.Wait)));

    public static SagaSummary Read(StoreRow row)
    {
        var key = new StoreKeyReader(row.Key);
        var (started, value) = (key.Number(), new CompactReader(row.Value));
        var outline = new SagaOutline(
            SagaTables.IdOf(key.Rest), value.Text(), (int)value.Number(), (SagaStatus)value.Octet(), value.OptionalText(),
            started, value.Number());
        return new(outline, (int)value.Number(), (int)value.Number());
    }

    public ReadOnlySpan<byte> Encode()
    {
        var value = new RecordWriter();
        value.Begin(64, 0);
        value.Text(Outline.Definition);
        value.Number(Outline.Version);
        value.Octet((byte)Outline.Status);
        value.OptionalText(Outline.Parent);
        value.Numbers(Outline.ChangedUnixMs, Transitions, Waits);
        return value.Written.Span;
    }
}
