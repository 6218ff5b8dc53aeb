using ActorCluster.Core.Raft;
using ActorCluster.Registers;
using ActorCluster.Tests.Seeded;
using Xunit;

namespace ActorCluster.Tests.Registers;

public sealed class GrowingClusterTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Registers_outlive_the_first_member_once_there_are_three_voters(int seed) =>
        SeededThread.Run(seed, random => Assert.Equal([7], GrowAndLoseFirst(random, waitsForRegisters: true)));

    [Fact]
    public void A_leader_that_promotes_without_waiting_loses_them() =>
        SeededThread.Run(1, random => Assert.Empty(GrowAndLoseFirst(random, waitsForRegisters: false)));

    /// <returns>The value that the survivors read.</returns>
    private static byte[] GrowAndLoseFirst(Random random, bool waitsForRegisters)
    {
        var profile = SeededProfile.Draw(SeededScenario.Membership, random) with
        {
            Members = 1,
            Network = NetworkProfile.Good,
            Disk = DiskProfile.Good,
            StartsWithin = TimeSpan.Zero,
        };
        var cluster = new SeededCluster(profile, random, new SeededTrace(null));
        var first = cluster.Nodes[0];
        if (!waitsForRegisters)
        {
            first.Features = [.. first.Features.Select(feature => feature is RegistersFeature ? new WithoutDuties(feature) : feature)];
        }

        Assert.True(cluster.Loop.Run(() => first.Running?.Replica.WhenServing.IsCompleted == true, Patience));
        Assert.Null(Await(cluster, () => first.Running!.Replica.RegisterService.SetAsync("k", new byte[] { 7 })).Failure);
        cluster.Network.Loses = parcel => parcel.Recipient.Name == RegistersActor.Name;
        Add(cluster, cluster.Nodes[1], id: 1001);
        Add(cluster, cluster.Nodes[2], id: 1002);
        cluster.Network.Loses = null;
        Assert.True(cluster.Loop.Run(() => cluster.Members.Agreed is { IsJoint: false, Voters.Count: 3 }, Patience));

        first.Leave();
        cluster.Loop.Run(() => false, TimeSpan.FromSeconds(5));
        var survivor = cluster.Leader!.Running!;
        var removal = Await(cluster, () => survivor.ChangeMembersAsync(new ConfigurationChange.Remove(first.Name), default));

        Assert.Equal(ChangeOutcome.Done, removal.Outcome);
        var read = Await(cluster, () => survivor.Replica.RegisterService.GetAsync("k"));
        Assert.Null(read.Failure);
        return read.Value.GetValueOrDefault().ToArray();
    }

    private static void Add(SeededCluster cluster, SeededNode node, ulong id)
    {
        var member = node.Info with { Id = id, IsToVote = true };
        cluster.Members.BeginAnew(node, member);
        node.Start();
        var added = Await(cluster, () => cluster.Nodes[0].Running!.ChangeMembersAsync(new ConfigurationChange.AddLearner(member), default));
        Assert.Equal(ChangeOutcome.Done, added.Outcome);
        cluster.Loop.Run(() => false, TimeSpan.FromSeconds(3));
    }

    private static T Await<T>(SeededCluster cluster, Func<Task<T>> call)
        where T : class
    {
        T? result = null;
        cluster.Loop.Begin(async () => result = await call());
        Assert.True(cluster.Loop.Run(() => result is not null, Patience));
        return result!;
    }

    /// <summary>Hides that a feature has data beside the log.</summary>
    private sealed class WithoutDuties(Feature feature) : Feature
    {
        public override void Start(Replica replica) => feature.Start(replica);

        public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
    }
}
