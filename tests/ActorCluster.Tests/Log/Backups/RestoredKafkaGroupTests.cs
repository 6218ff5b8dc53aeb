using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Snapshots;
using Xunit;

namespace ActorCluster.Tests.Backups;

public sealed class RestoredKafkaGroupTests : IDisposable
{
    private static readonly MemberName Survivor = new("a", null, 1);

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private long _nowUnixMs = 1_800_000_000_000;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_consumer_that_outlives_a_restore_must_join_again_and_finds_the_restored_offset()
    {
        var state = new ReplicatedState();
        Apply(state, new AgreeOnFormat(LogFormat.Known));
        Apply(state, new ShapeTopic("t", IsNew: true));
        Apply(state, new JoinMember("g", "consumer", new("a", null, "", "", 45_000, 45_000, [new("range", [])]), MayBeNew: true));
        _nowUnixMs += 1000;
        Apply(state, new HearMember("g", Survivor, [("a", [7])]));
        Assert.Equal(KafkaError.None, Commit(state, offset: 5));

        var restored = await RestoreAsync(state);

        Assert.Equal(KafkaError.UnknownMemberId, Commit(restored, offset: 15));
        var heard = (GroupOutcome)Apply(restored, new HearMember("g", Survivor));
        Assert.Equal((KafkaError.UnknownMemberId, GroupState.Empty), (heard.Error, heard.Group.State));
        Assert.Equal(5, restored.Context.Topic("t").Partitions.Commits.Find("g", 0)?.Offset);
        Assert.Equal(KafkaError.None, Commit(state, offset: 15));
    }

    private KafkaError Commit(ReplicatedState state, long offset) =>
        ((GroupOutcome)Apply(state, new CommitOffsets("g", Survivor, long.MaxValue, [new("t", 0, offset, "")]))).Error;

    private OperationResult Apply(ReplicatedState state, Operation operation) =>
        state.Apply(new(new(1), state.Applied.Index.Next), new Command(_nowUnixMs, [operation])).Results.Single();

    private async Task<ReplicatedState> RestoreAsync(ReplicatedState state)
    {
        var path = Path.Combine(_folder, "saved");
        await BackupWriter.WriteAsync(state, bytes => File.AppendAllBytesAsync(path, bytes));
        var backup = new BackupFile(path);
        var snapshots = new DiskFolder(Path.Combine(_folder, "n1"));
        FirstSnapshot.Write(backup, Configuration.None, snapshots, (_, _) => { });
        return new SnapshotFiles(snapshots).Load(new(backup.Beginning.Applied)).State;
    }
}
