using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Imports;

/// <summary>How far an import has come.</summary>
/// <param name="Events">How many events of its input are stored or left out.</param>
/// <param name="Digest">The client's hash of those events.</param>
/// <param name="LeftOutEvents">How many of them are left out.</param>
/// <param name="LeftOutStreams">To how many streams those belong.</param>
internal readonly record struct ImportProgress(long Events, long Digest, long LeftOutEvents, long LeftOutStreams);

/// <summary>The rows of one import. They stay until the topic is deleted, so the same input is never stored twice.</summary>
internal sealed class ImportRows(IStore store, string topic, long id)
{
    /// <summary>Topic, ID → the progress. Topic, ID, key → the version from which that stream is left out.</summary>
    private static readonly Table Rows = new(249);

    public ImportProgress Progress
    {
        get
        {
            var row = new CompactReader(store.Get(Rows, Prefix()));
            return row.IsAtEnd ? default : new(row.Number(), row.Number(), row.Number(), row.Number());
        }

        set => store.PutNumbers(Rows, Prefix(), value.Events, value.Digest, value.LeftOutEvents, value.LeftOutStreams);
    }

    public static void Clear(IStore store, string topic) => store.DeletePrefix(Rows, new StoreKey().Text(topic));

    public bool IsLeftOut(string key) => store.Get(Rows, Prefix().Text(key)) is not null;

    public void LeaveOut(KeyVersionCheck stream) => store.PutNumbers(Rows, Prefix().Text(stream.Key), stream.Version);

    public IEnumerable<KeyVersionCheck> LeftOut() => store.RowsWithPrefix(Rows, Prefix()).Skip(1).Select(row =>
        new KeyVersionCheck(new StoreKeyReader(row.Key.AsSpan(Prefix().Span.Length)).Text(), new CompactReader(row.Value).Number()));

    private StoreKey Prefix() => new StoreKey().Text(topic).Number(id);
}

/// <summary>Asks for an <see cref="ImportStatus"/>. An unknown import has come nowhere.</summary>
internal sealed record ImportQuery(string Topic, long Id) : RuleQuery
{
    private const int MaxNamed = 1000;
    private const int MaxNamedCharacters = 200;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        if (Names.Check("topic", Topic) is { } rejection)
        {
            return (null, rejection);
        }

        var rows = new ImportRows(context.Store, Topic, Id);
        var named = rows.LeftOut().Take(MaxNamed)
            .Select(stream => stream with { Key = string.Concat(stream.Key.EnumerateRunes().Take(MaxNamedCharacters)) });
        var firstOffset = context.Get<EventStore>().TopicOf(Topic).Log.First;
        return (new ImportStatus(rows.Progress, [.. named], firstOffset), null);
    }
}

/// <param name="Progress">How far it has come.</param>
/// <param name="LeftOut">The first streams that it has left out, by key.</param>
/// <param name="FirstOffset">Where the topic begins, or will begin if it is deleted.</param>
internal sealed record ImportStatus(ImportProgress Progress, IReadOnlyList<KeyVersionCheck> LeftOut, long FirstOffset) : QueryResult;
