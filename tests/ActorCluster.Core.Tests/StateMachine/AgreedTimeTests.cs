using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.StateMachine;

public sealed class AgreedTimeTests
{
    private const long Begin = 1_800_000_000_000;
    private const int MaxDelayMs = 300;

    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, 30)];

    /// <summary>Messages are lost and late, leaders change, and the wrong clocks jump by up to three weeks in either direction.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_minority_of_wrong_clocks_moves_no_member_once_all_have_heard_each_other(int seed)
    {
        var random = new Random(seed);
        var members = Enumerable.Range(1, random.Next(3, 8)).Select(i => new Member(new NodeId($"n{i}"), random.Next())).ToList();
        var leader = members[0];
        members.ForEach(to => members.Where(from => from != to).ToList().ForEach(from => to.Time.Hear(from.Name, Begin, to.UpMs)));
        for (long passed = 0; passed < 300_000; passed += random.Next(500))
        {
            members[random.Next((members.Count - 1) / 2)].WrongByMs = random.Next(10) == 0 ? random.Next(int.MinValue, int.MaxValue) : 0;
            leader = random.Next(20) == 0 ? members[random.Next(members.Count)] : leader;
            var followers = members.Where(member => member != leader).ToList();
            var monotonic = leader.UpMs + passed;
            leader.Time.Lead(followers.Select(each => each.Name), Begin + passed, Begin + passed + leader.WrongByMs, monotonic);
            foreach (var follower in followers.Where(_ => passed == 0 || random.Next(4) > 0))
            {
                follower.Time.Hear(leader.Name, leader.Time.UnixMsAt(monotonic) - random.Next(MaxDelayMs), follower.UpMs + passed);
                follower.Time.Follow(leader.Name);
                leader.Time.Hear(follower.Name, Begin + passed + follower.WrongByMs - random.Next(MaxDelayMs), monotonic);
            }

            var errors = members.Select(member => member.Time.UnixMsAt(member.UpMs + passed)!.Value - Begin - passed);
            Assert.All(errors, errorMs => Assert.InRange(errorMs, -AgreedTime.ToleranceMs, 0));
        }
    }

    private sealed record Member(NodeId Name, long UpMs)
    {
        public AgreedTime Time { get; } = new();

        public long WrongByMs { get; set; }
    }
}
