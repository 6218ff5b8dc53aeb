using System.Text;
using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.StateMachine;
using ActorCluster.Snapshots;
using ActorCluster.Store;
using Xunit;
using static ActorCluster.Core.Tests.Kv.KvTranscript;

namespace ActorCluster.Tests.Storage;

/// <summary>A state on RocksDB crashes, loses its unflushed rows and replays the log. A state in memory never crashes.</summary>
public sealed class CrashedStoreTests : IDisposable
{
    private readonly DiskFolder _folder = new(Directory.CreateTempSubdirectory("actorcluster-test-").FullName)
    {
        Stores = StoreFolder.TemporaryIn(Path.GetTempPath(), Assert.Fail),
    };

    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, Tier.Pick(2, 30))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Both_stores_reach_the_same_state(int seed)
    {
        var (random, files) = (new Random(seed), new SnapshotFiles(_folder));
        var (steady, crashing) = (new ReplicatedState(), new ReplicatedState(_folder.OpenStore()));
        List<(EntryId Id, Command Command, Rejection? Rejection)> log = [];
        for (var step = 1; step <= 1500; step++)
        {
            var command = new Command(step * 500L, [step == 100 ? new AgreeOnFormat(6) : Draw(random, steady)]);
            var id = new EntryId(new(1), new(step));
            log.Add((id, command, steady.Apply(id, command).Rejection));
            if (random.Next(150) == 0)
            {
                ((RocksStore)crashing.Context.Store).Dispose();
                crashing = files.List() is [var newest, ..] ? files.Load(newest).State : new ReplicatedState(_folder.OpenStore());
            }

            foreach (var entry in log.Skip((int)crashing.Applied.Index.Value))
            {
                Assert.Equal(entry.Rejection, crashing.Apply(entry.Id, entry.Command).Rejection);
            }

            if (random.Next(4) == 0)
            {
                crashing.Commit();
            }

            if (random.Next(100) == 0)
            {
                Save(crashing, isCheckpoint: random.Next(4) > 0);
                Assert.Equal(BytesOf(steady), BytesOf(crashing));
            }
        }

        Assert.Equal(BytesOf(steady), BytesOf(crashing));
        Assert.Equal(steady.Counts.UnfinishedSagas, crashing.Counts.UnfinishedSagas);
    }

    public void Dispose()
    {
        _folder.Stores!.Dispose();
        Directory.Delete(_folder.Path, recursive: true);
    }

    private static byte[] BytesOf(ReplicatedState state) => [.. BackupWriter.BlocksOf(state).SelectMany(block => block.ToArray())];

    private static Operation Draw(Random random, ReplicatedState state)
    {
        var (name, few) = ($"n{random.Next(20)}", $"t{random.Next(2)}");
        var saga = (state.Ask(new SagaQuery(name)).Result as SagaQueryResult)?.Saga;
        var next = ((ActorPage)state.Ask(new EventsOfIdQuery("s", few, default)).Result!).End + 1;
        var plan = new SagaPlan { Limit = 3, KeyLimit = 2, Key = few, Subscriptions = [new(1, few, "e", name)] };
        StepOutcome outcome = random.Next(3) == 0 ? new StepOutcome.Retry("late", 7) : new StepOutcome.Succeeded("{}"u8.ToArray());
        return random.Next(20) switch
        {
            < 5 => Put(name, $"{random.Next()}"),
            5 => Delete(name, $"{name}5"),
            6 => new Compact(new(Math.Max(1, state.Revision.Value - random.Next(50)))),
            < 11 => new Publish(few, [new NewEvent("e", name, Encoding.UTF8.GetBytes($"{random.Next(2)}")) { MessageId = name }]),
            11 => new FetchGroup(few, "g", "m", 3, 50),
            12 => new ChangeActors("s", [new AppendEvents(few, next, 0, next, next, [new(next, [name], "e"u8.ToArray())])], default),
            13 => new ChangeActors("s", [new DeleteEvents(few, next - 9)], default),
            _ when saga is null => new StartSaga(name, few, default, "{}"u8.ToArray(), ["a", "b"]) { Plan = few == "t0" ? plan : null },
            _ when saga.IsFinal => new DeleteSaga(name),
            _ => new AdvanceSaga(name, saga.Step, saga.Attempt, false, outcome),
        };
    }

    private void Save(ReplicatedState state, bool isCheckpoint)
    {
        using var cursor = state.BeginSnapshot(StateFormat.BlockSize, [], isCheckpoint);
        using var part = new SnapshotFiles(_folder).Write(new(state.Applied));
        state.Commit();
        if (isCheckpoint)
        {
            using var checkpoint = ((RocksStore)state.Context.Store).Checkpoint();
            part.Append(EventManifest.Encode(_folder.Keep(checkpoint)));
        }

        while (cursor.Next() is { } block)
        {
            part.Append(block.Span);
        }

        part.Complete(new(state.Applied), state.Configuration);
    }
}
