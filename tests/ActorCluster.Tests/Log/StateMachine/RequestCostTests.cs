using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Replication;
using ActorCluster.Replication.Requests;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using ActorCluster.Tests.Replication;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.StateMachine;

/// <summary>Counts the parses and the allocated bytes of a request from admission to its response, all on the test's thread.</summary>
public sealed class RequestCostTests : PatientTestKit
{
    private const int Rounds = 16;

    private readonly CountedKinds _kinds = new();
    private readonly OperationCatalog _catalog;
    private readonly InFlightRequests _requests;
    private readonly IActorRef _machine;
    private long _index;

    public RequestCostTests()
    {
        var view = new NodeView(Given.N1);
        var fault = new NodeFault(LogScope.Of(Sys));
        var never = new SnapshotSettings(int.MaxValue, int.MaxValue);
        _catalog = new([_kinds]);
        _requests = new(Given.Settings(Given.N1), view, Sys.Scheduler);
        _machine = ActorOfAsTestActorRef<StateMachineActor>(
            ActorProps.Of(() =>
                new StateMachineActor(_catalog, view, _requests, fault, never, TestActor, new FakeReplica(Sys), _ => null)));
        _machine.Tell(new MachineMessage.Begin(null, new ReplicatedState()));
        _requests.Connect(ActorRefs.Nobody, _machine);
    }

    [Fact]
    public void A_put_is_parsed_once()
    {
        var put = Given.Command("k", new string('v', 256));

        Assert.InRange(BytesOf(() => Execute(put)), 256, 3_500);
        Assert.Equal(Rounds, _kinds.Parses);
    }

    [Fact]
    public void The_store_and_the_caches_share_one_copy_of_a_value()
    {
        const int Size = 20_000;
        var put = Given.Command("k", new string('v', Size));

        // The other copy is the log entry.
        Assert.InRange(BytesOf(() => Execute(put)), Size, (2 * Size) + 3_500);
    }

    [Fact]
    public void A_put_whose_entry_differs_from_the_request_is_applied_as_the_entry_says()
    {
        Execute(Given.Command("k", "request"), entry =>
            CommandBytes.Named(Given.Command("k", "entry"), CommandBytes.NameOf(entry.Span), isStrict: true));

        Assert.Equal("entry"u8, Get().Span);
    }

    [Fact]
    public void A_get_of_a_cached_key_does_not_copy_its_value()
    {
        Execute(Given.Command("k", new string('v', 10_000)));

        Assert.InRange(BytesOf(() => Get()), 1, 1_000);
    }

    [Fact]
    public void A_batch_of_events_is_copied_once_into_a_shared_slab()
    {
        var block = PublishCoding.Encode(new Publish("t", [.. Enumerable.Repeat(new NewEvent("", "", new byte[2_000]), 100)]));
        HashSet<byte[]> slabs = [];
        Execute(CommandBytes.Of(WireOperations.Of(LogKind.AgreeOnArchives, [])));

        var bytes = BytesOf(() =>
        {
            var kind = ActorCluster.Machine.Wire.Operation.PublishFieldNumber;
            Execute(CommandBytes.Of(DateTimeOffset.UnixEpoch, kind, [block], _requests.Slabs), NoteSlab);
        });

        Assert.InRange(bytes, 1, block.Length * 7 / 4);
        Assert.InRange(slabs.Count, 1, 2 * Rounds / 4);
        Assert.Equal(2 * Rounds, _kinds.Parses);

        ReadOnlyMemory<byte> NoteSlab(ReadOnlyMemory<byte> entry)
        {
            Assert.True(System.Runtime.InteropServices.MemoryMarshal.TryGetArray(entry, out var place));
            slabs.Add(place.Array!);
            return entry;
        }
    }

    /// <summary>The average of the second series. The first fills caches and loads types.</summary>
    private long BytesOf(Action request)
    {
        Repeat();
        _kinds.Parses = 0;
        var before = GC.GetAllocatedBytesForCurrentThread();
        Repeat();
        return (GC.GetAllocatedBytesForCurrentThread() - before) / Rounds;

        void Repeat()
        {
            for (var i = 0; i < Rounds; i++)
            {
                request();
            }
        }
    }

    private void Execute(ReadOnlyMemory<byte> bytes, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? inLog = null)
    {
        Assert.True(ParsedCommand.TryParse(_catalog, bytes, out var command, out _));
        var answer = _requests.ExecuteAsync(bytes, default, isStrict: true, command);
        Assert.True(_requests.Commands.TryTake(out var pending));
        var entry = new Entry(Given.Id(1, ++_index), EntryKind.Command, inLog?.Invoke(pending.Bytes) ?? pending.Bytes);
        _machine.Tell(new MachineMessage.Apply([entry]));
        Assert.True(answer is { IsCompleted: true, Result.Failure: null });
    }

    private ReadOnlyMemory<byte> Get()
    {
        var read = _requests.ReadAsync(new(new RangeQuery(new(new KeyRange("k"u8.ToArray(), default))), Consistency.Local), default);
        Assert.True(read.IsCompleted);
        return ((RangeQueryResult)read.Result.Result!).Range.KeyValues[0].Value;
    }

    private sealed class CountedKinds : IOperationSet
    {
        public int Parses { get; set; }

        public IEnumerable<DeclaredKind> Kinds =>
            Admitted.Operations.Kinds.Where(kind => kind.Format == LogFormat.First).Select(kind => new CountedKind(kind, this));

        public Core.Audit.AuditedChange? Describe(Operation operation) => null;

        public ActorCluster.Machine.Wire.OperationResult Encode(OperationResult result) => Admitted.Operations.Encode(result);
    }

    private sealed class CountedKind(DeclaredKind inner, CountedKinds counts) : DeclaredKind(inner.Number)
    {
        public override Operation Decode(ReadOnlyMemory<byte> content, bool isStrict, out string? unknown)
        {
            counts.Parses++;
            return inner.Decode(content, isStrict, out unknown);
        }

        public override OperationCost CostOf(Operation operation) => inner.CostOf(operation);
    }
}
