using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.StateMachine.Archiving;

/// <summary>
/// Marks the entry at which a group's history in the archive begins. A restored state keeps the earlier marks, which name the ancestors
/// of its own history. A repeat changes nothing.
/// </summary>
internal sealed record OpenHistory(string Id) : RuleOperation
{
    /// <summary>Index → the history's ID and the time.</summary>
    private static readonly Table Marks = new(240);

    /// <summary>Oldest first.</summary>
    public static List<HistoryStart> AllIn(IStoreReader store) => [.. store.Rows(Marks, [], []).Select(StartOf)];

    public static OpenHistory Decode(ReadOnlyMemory<byte> bytes) => FieldCoding.Decode(bytes, (ref from) => new OpenHistory(from.Text()));

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Text(Id);
        return writer.Written;
    }

    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        if (AllIn(context.Store).LastOrDefault()?.Id != Id)
        {
            var row = new RecordWriter();
            row.Text(Id);
            row.Number(context.NowUnixMs);
            context.Store.Put(Marks, new StoreKey().Number(context.Entry.Index.Value), row.Written.Span);
            ErasureLog.Enable(context.Store);
        }

        return new HistoryOpened();
    }

    private static HistoryStart StartOf(StoreRow row)
    {
        var value = new CompactReader(row.Value);
        return new(new StoreKeyReader(row.Key).Number(), value.Text(), value.Number());
    }
}

internal sealed record HistoryStart(long Index, string Id, long UnixMs);

internal sealed record HistoryOpened : LocalResult;
