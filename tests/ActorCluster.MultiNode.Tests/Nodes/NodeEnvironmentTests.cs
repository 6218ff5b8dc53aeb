using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Server.Nodes;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Nodes;

public sealed class NodeEnvironmentTests
{
    [Fact]
    public void The_option_overrides_the_name_in_the_environment()
    {
        var environment = new NodeEnvironment(variable => variable == "ACTORCLUSTER_NAME" ? "a-0" : null);

        Assert.Equal(("a-0", "n1"), (environment.NameOr(null).Name, environment.NameOr("n1").Name));
        Assert.Contains("--name", Assert.Throws<FormatException>(() => new NodeEnvironment(_ => "").NameOr(null)).Message);
    }

    [Fact]
    public void Hosts_become_members_that_the_file_can_refine()
    {
        var members = Read("a-0.a.svc, a-1.a.svc,", "actorcluster.members.a-1.priority = 5").Members;

        Assert.Equal(
            ["a-0 a-0.a.svc:2379 a-0.a.svc:8081 a-0.a.svc:4053 0", "a-1 a-1.a.svc:2379 a-1.a.svc:8081 a-1.a.svc:4053 5"],
            members.Select(member => $"{member.Name} {member.Client} {member.Http} {member.Remoting} {member.Priority}"));
    }

    [Fact]
    public void A_file_with_the_address_of_the_node_replaces_the_variable() =>
        Assert.Single(Read("b,c", """actorcluster.members.a-0 { client = "x:1", http = "x:2", remoting = "x:3" }""").Members);

    [Theory]
    [InlineData("a-0,10.0.0.1", "'10.0.0.1' is not a host name")]
    [InlineData("a-0:4053", "'a-0:4053' is not a host name")]
    [InlineData("a-0.east,a-0.west", "would both be named a-0")]
    public void An_invalid_list_is_refused(string hosts, string error) =>
        Assert.Contains(error, Assert.Throws<FormatException>(() => Read(hosts, "")).Message);

    private static NodeSettings Read(string hosts, string file)
    {
        var (self, environment) = (new NodeId("a-0"), new NodeEnvironment(variable => variable == "ACTORCLUSTER_MEMBERS" ? hosts : null));
        return NodeSettings.Read(environment.WithMembers(HoconFile.Parse(file), self), self);
    }
}
