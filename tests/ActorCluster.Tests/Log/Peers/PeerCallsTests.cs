using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Admission;
using ActorCluster.Breakers;
using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Health;
using ActorCluster.Peers;
using ActorCluster.Upkeep;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Peers;

public sealed class PeerCallsTests
{
    /// <summary>The released requests, and a part of the response that the asking member reads.</summary>
    private static readonly (string Address, string Fields, string Response)[] Released =
    [
        ("report", """ "Member":"n2","Move":0,"Breaker":"","WithDefinitions":false,"WithActions":false """, "\"Role\":"),
        ("report", """ "Member":"n2","Move":0,"Breaker":"","WithDefinitions":true,"WithActions":false """, "\"Projections\":[]"),
        ("report", """ "Member":"n2","Move":0,"Breaker":"","WithDefinitions":false,"WithActions":true """, "\"SagaActions\":[]"),
        ("report", """ "Member":"n2","Move":1,"Breaker":"b","WithDefinitions":false,"WithActions":false """, "\"Breakers\":[]"),
        ("actorcluster-control", """ "Member":"n2","Move":1,"Breaker":"b","Successor":null """, "[{\"Dependency\":\"b\""),
        ("report", """ "Member":"n2","Move":2,"Breaker":"b","WithDefinitions":false,"WithActions":false """, "\"State\":\"closed\""),
        ("actorcluster-control", """ "Member":"n2","Move":0,"Breaker":"","Successor":"n9" """, "\"Outcome\":"),
        ("actorcluster-upkeep", """ "Topic":0,"Number":0,"Name":"","Count":0,"From":"n1","Member":"n2","To":"n2" """, "\u0001"),
        ("actorcluster-upkeep", """ "Topic":4,"Number":1,"Name":"","Count":0,"From":"n1","Member":"n2","To":"n2" """, "\"Positions\":"),
        ("actorcluster-rejoin", """ "Name":"n9","NewId":1,"Remoting":"r:1","Client":"c:1","Http":"h:1" """, "knows no member n9"),
        ("read-models", """ "Member":"n2","Move":0,"Name":null,"IsSharedDone":false,"ChangeId":null """, "\"Models\":[]"),
    ];

    [Fact]
    public async Task Members_answer_each_other_and_the_previous_release()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var (asker, n2) = (cluster.Nodes[0].Replica, new NodeId("n2"));
        var calls = asker.PeerCalls;

        foreach (var (address, fields, response) in Released)
        {
            var request = Encoding.UTF8.GetBytes($$"""{"Cluster":{{asker.ClusterId}},{{fields}}}""");
            var reply = await asker.Peers.ActorOf(n2, $"/user/{address}").Ask<byte[]>(request, LocalCluster.Patience);
            Assert.Contains(response, Encoding.UTF8.GetString(reply), StringComparison.Ordinal);
        }

        var all = await calls.AskOthersAsync(Patient(Abilities.Question), default);
        Assert.Equal([("n2", LogFormat.Known), ("n3", LogFormat.Known)], all.Select(each => (each.Member.Name, each.Response!.LogFormat)));
        Assert.Equal("n1", (await calls.AskAsync(calls.Self, MemberReport.Question, default)).Value!.Name);
        Assert.Equal(default, await calls.AskAsync(new("n9"), MemberReport.Question, default));

        var unreadable = new Question<JsonObject, byte[]>("actorcluster-upkeep", LocalCluster.Patience) { Topic = 2 };
        Assert.NotNull((await calls.AskAsync(n2, unreadable, new() { ["Number"] = "none" })).Error);

        // The last question follows the others to the same actor, so they have been handled when it is answered.
        var control = asker.Peers.ActorOf(n2, "/user/actorcluster-control")!;
        control.Tell(Encoding.UTF8.GetBytes($$"""{"Cluster":{{asker.ClusterId ^ 1}},"Member":"n2","Move":1,"Breaker":"x"}"""));
        control.Tell(Encoding.UTF8.GetBytes($$"""{"Cluster":{{asker.ClusterId}},"Member":"n3","Move":1,"Breaker":"y"}"""));
        var breakers = await calls.AskAsync(n2, Patient(BreakerQuestions.Control), new(BreakerMove.None, ""));
        Assert.Equal("b", Assert.Single(breakers.Value!).Dependency);
    }

    [Fact]
    public void Requests_have_the_fields_that_the_previous_release_reads()
    {
        Assert.Equal("""{"WithDefinitions":true}""", Abilities.Question.Encode(default).ToJsonString());
        Assert.Equal("""{"Move":2,"Breaker":"b"}""", BreakerQuestions.MoveExisting.Encode(new(BreakerMove.Reset, "b")).ToJsonString());
        Assert.Equal("""{"Name":"t","Number":7,"Count":2,"Topic":3}""", UpkeepQuestions.Events.Encode(new("t", 7, 2)).ToJsonString());
    }

    private static Question<TRequest, TResponse> Patient<TRequest, TResponse>(Question<TRequest, TResponse> question)
        where TResponse : class => question with { Timeout = LocalCluster.Patience };
}
