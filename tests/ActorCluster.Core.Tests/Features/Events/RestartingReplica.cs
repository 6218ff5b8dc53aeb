using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Tests.Events;

/// <summary>A store that can restart from its last snapshot and the log after it.</summary>
internal sealed class RestartingReplica(EventBug? bug)
{
    private readonly List<(EventOperation Operation, long Now)> _log = [];
    private EventCursor? _cursor;
    private ReadOnlyMemory<byte> _snapshot;
    private IReadOnlyList<IEventFile>? _files;

    public EventStore Store { get; private set; } = new();

    /// <returns>Null if it is refused.</returns>
    public static EventResult? Apply(EventStore store, EventOperation operation, long now, EventBug? bug)
    {
        operation = bug?.BeforeApply?.Invoke(store.TopicOf("t"), operation) ?? operation;
        return store.Check(operation, now) is null ? store.Apply(operation, now) : null;
    }

    public EventResult? Append(EventOperation operation, long now)
    {
        _log.Add((operation, now));
        return Apply(Store, operation, now, bug);
    }

    /// <summary>Only begins it: the store goes on changing until a restart needs the bytes.</summary>
    public void Snapshot(bool movesToFiles, bool isWhole)
    {
        if (movesToFiles)
        {
            var file = new MemoryEventFile();
            Store.Archive.Moved(Store.Archive.Plan(atLeastBytes: 0).ToDictionary(chunk => chunk, file.Append));
        }

        _files = isWhole ? null : Store.Archive.Files;
        _cursor = Store.BeginSnapshot(new TraceRecords(), _files);
        _log.Clear();
    }

    public void Restart()
    {
        if (_cursor is not null)
        {
            var writer = new RecordWriter();
            _cursor.Write(writer, int.MaxValue);
            (_snapshot, _cursor) = (writer.Take(), null);
        }

        Store = new EventStore();
        Topic? last = null;
        for (var reader = new CompactReader(_snapshot); !reader.IsAtEnd;)
        {
            EventCursor.Read(ref reader, Store, new(_files ?? []), ref last);
        }

        bug?.AfterLoad?.Invoke(Store.TopicOf("t"));
        _log.ForEach(entry => Apply(Store, entry.Operation, entry.Now, bug));
    }
}
