using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Hocon;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>A replicated state that a test changes directly, and the database of its read models.</summary>
/// <param name="postgres">A connection string; null for SQLite.</param>
internal sealed class ModelBench(string? postgres) : IReplica, IDisposable
{
    private readonly DirectoryInfo _folder =
        Directory.CreateTempSubdirectory(string.Concat("read models ü#?%41'-".Split(Path.GetInvalidFileNameChars())));

    private readonly List<SteppedNode> _nodes = [];
    private long _now = 1_700_000_000_000;

    public NodeId Name => new("n1");

    public ReplicatedState State { get; set; } = new();

    /// <summary>While this node lags: the state that the next linearizable read brings.</summary>
    public ReplicatedState? LeaderState { get; set; }

    public ulong ClusterId { get; set; } = 1;

    public string Schema { get; } = $"s{Guid.NewGuid():n}";

    public string File => Path.Combine(_folder.FullName, "read-models.db");

    public static NodeSettings Read(string settings) => NodeSettings.Read(
        HoconFile.Parse($$"""
            actorcluster {
              members.n1 { client = "127.0.0.1:1", http = "127.0.0.1:2", remoting = "127.0.0.1:3" }
              {{settings}}
            }
            """),
        new NodeId("n1"));

    public static IReadModel[] Declare(string models) => [.. Read($"read-models {{ {models} }}").ReadModels];

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text.Replace('\'', '"'));

    public SteppedNode Start(string models) => Start(Declare(models));

    public SteppedNode Start(params IReadModel[] models)
    {
        IModelStore store = postgres is null
            ? new SqliteStore(File, models)
            : new PostgresStore(new PostgresSettings(postgres, Schema, TimeSpan.FromMinutes(1)), "n1", models);
        _nodes.Add(new SteppedNode(this, store, models));
        return _nodes[^1];
    }

    public void Apply(params Operation[] operations) =>
        Assert.Null(State.Apply(new EntryId(new Term(1), State.Applied.Index.Next), new Command(++_now, operations)).Rejection);

    /// <summary>Publishes to the topic t. Apostrophes stand for quotes.</summary>
    public void Publish(string type, params IEnumerable<string> data) =>
        Apply(new Publish("t", [.. data.Select(each => new NewEvent(type, "", Bytes(each)))]));

    public void Put(string key, string value) => Apply(new Put(Bytes(key), Bytes(value)));

    public void PutTogether(string value, params string[] keys) =>
        Apply(new Txn([], [.. keys.Select(key => new Put(Bytes(key), Bytes(value)))], []));

    public void Delete(string prefix) => Apply(new DeleteRange(KeyRange.Prefix(Bytes(prefix))));

    public void StartSaga(string id, string definition, string input) => Apply(new StartSaga(id, definition, default, Bytes(input), ["a"]));

    public void CompleteSaga(string id) => Apply(new AdvanceSaga(id, 0, 1, false, new StepOutcome.Succeeded(Bytes("1"))));

    public ReplicatedState Snapshot()
    {
        using var cursor = State.BeginSnapshot();
        using var stream = new MemoryStream();
        while (cursor.Next() is { } block)
        {
            stream.Write(block.Span);
        }

        var loader = new StateLoader();
        for (stream.Position = 0; !loader.IsComplete;)
        {
            var bytes = new byte[loader.Needed];
            stream.ReadExactly(bytes);
            loader.Take(bytes);
        }

        return loader.State!;
    }

    /// <summary>Forgets all old versions of keys, also those that a compaction spares for watches.</summary>
    public void CompactAndReload()
    {
        Put("other", "");
        Apply(new Compact(State.Revision));
        State = Snapshot();
    }

    public Task<Machine.Wire.Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
    {
        Assert.True(Machine.CommandCodec.TryDecode(command, out var decoded, out var error), error);
        Apply([.. decoded.Operations]);
        return Task.FromResult(new Machine.Wire.Answer());
    }

    public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken)
    {
        lock (_nodes)
        {
            if (level.Consistency == Consistency.Linearizable && LeaderState is not null)
            {
                (State, LeaderState) = (LeaderState, null);
            }

            var (result, rejection) = State.Ask(query);
            return Task.FromResult(
                new ReadAnswer(result, rejection, level.Consistency, new(1), State.Applied.Index, State.Revision.Value, Name));
        }
    }

    public void Dispose()
    {
        _nodes.ForEach(node => node.Dispose());
        _folder.Delete(recursive: true);
    }
}
