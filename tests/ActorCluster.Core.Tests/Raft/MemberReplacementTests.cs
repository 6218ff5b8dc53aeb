using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Membership;
using Xunit;

namespace ActorCluster.Core.Tests.Raft;

public sealed class MemberReplacementTests
{
    private static readonly NodeId[] Names = [new("n1"), new("n2"), new("n3")];

    [Theory]
    [InlineData("voter", 1, true)]
    [InlineData("future", 2, true)]
    [InlineData("learner", 3, false)]
    [InlineData("unknown", 0, true)]
    public void The_new_member_gets_the_role_of_the_old_one(string name, ulong oldId, bool isToVote)
    {
        var members = new Configuration([new(new("voter"), 1)], null, [new(new("future"), 2, IsToVote: true), new(new("learner"), 3)]);
        var node = new MemberInfo(new(name), 9);
        var expected = new MemberReplacement(node with { IsToVote = isToVote }, oldId);

        Assert.Equal(expected, MemberReplacement.Plan(members, node, mayAdd: true));
        Assert.Equal(oldId == 0 ? null : expected, MemberReplacement.Plan(members, node, mayAdd: false));
    }

    [Fact]
    public void Late_repeated_and_interrupted_requests_remove_only_members_whose_data_is_lost() =>
        Assert.All(Tier.Seeds(1, Tier.Pick(100, 5000)), seed => new Run((ulong)seed).Play());

    /// <summary>Nodes lose their volumes and forget their plans. Every request stays on the wire, and can stop after any change.</summary>
    private sealed class Run(ulong seed)
    {
        private readonly Rng _rng = new(seed);
        private readonly List<MemberReplacement> _wire = [];
        private readonly Dictionary<NodeId, MemberReplacement> _plans = [];

        /// <summary>The member that each node's folder belongs to. An empty node has no entry.</summary>
        private readonly Dictionary<NodeId, ulong> _folders = Names.ToDictionary(name => name, MemberInfo.FounderId);
        private Configuration _members = new(Names);
        private ulong _lastId;

        public void Play()
        {
            for (var step = 0; step < 200; step++)
            {
                Step(isFaulty: true);
            }

            _wire.Clear();
            for (var step = 0; step < 200; step++)
            {
                Step(isFaulty: false);
            }

            Assert.Equal(Names, _members.Voters);
            Assert.All(Names, name => Assert.Equal(_members.Find(name)!.Id, _folders[name]));
        }

        private void Step(bool isFaulty)
        {
            var name = Names[_rng.Between(0, Names.Length - 1)];
            switch (_rng.Between(0, isFaulty ? 7 : 3))
            {
                case <= 1:
                    Advance(name);
                    break;
                case <= 5 when _wire.Count > 0:
                    Deliver(_wire[_rng.Between(0, _wire.Count - 1)], isFaulty ? _rng.Between(0, 2) : 2);
                    break;
                case 6:
                    _plans.Remove(name);
                    break;
                case 7 when _members.IsQuorum(other => other != name && _folders.ContainsKey(other)):
                    _folders.Remove(name);
                    _plans.Remove(name);
                    break;
                default:
                    break;
            }
        }

        private void Advance(NodeId name)
        {
            if (_folders.ContainsKey(name))
            {
                if (_members.IsLearner(name) && _members.Find(name)!.IsToVote)
                {
                    Commit(new ConfigurationChange.Promote(name));
                }
            }
            else if (_plans.TryGetValue(name, out var plan) && plan.IsDoneIn(_members))
            {
                Assert.True(_members.IsLearner(name), $"seed {seed}: the empty {name} has a vote");
                _folders[name] = plan.New.Id;
            }
            else
            {
                if (plan is null || plan.ChangesIn(_members).Count == 0)
                {
                    _plans[name] = MemberReplacement.Plan(_members, new MemberInfo(name, ++_lastId), mayAdd: true)!;
                }

                _wire.Add(_plans[name]);
            }
        }

        private void Deliver(MemberReplacement request, int changes)
        {
            foreach (var change in request.ChangesIn(_members).Take(changes))
            {
                Commit(change);
                Assert.True(_folders.All(own => _members.Find(own.Key)?.Id == own.Value), $"seed {seed}: '{change}' drops intact data");
            }
        }

        private void Commit(ConfigurationChange change)
        {
            var (next, _, refusal) = MembershipRules.Next(_members, change);
            Assert.True(next is not null, $"seed {seed}: {refusal}");
            _members = MembershipRules.EndOf(next);
        }
    }
}
