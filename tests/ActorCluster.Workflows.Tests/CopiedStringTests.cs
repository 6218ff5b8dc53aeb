using ActorCluster.Workflows;
using ActorCluster.Workflows.Worker;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Converters;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>The worker finds an activity and a scope by a string's identity, so a copy of the string must be noticed.</summary>
public sealed class CopiedStringTests
{
    [Fact]
    public void A_heartbeat_with_a_copy_of_a_running_activitys_id_throws()
    {
        var work = new HeldWork();
        var request = new P.ActivityRequest { Name = "Charge", OrchestrationInstance = new() { InstanceId = $"{Guid.NewGuid():N}" } };
        work.Add(new() { CompletionToken = "token", ActivityRequest = request });
        var id = request.OrchestrationInstance.InstanceId;
        var copied = new Context(new string(id.AsSpan()));

        new Context(id).Heartbeat();
        Assert.True(Assert.Single(work.Activities).TakeHeartbeat());
        Assert.Contains("'Charge'", Assert.Throws<NotSupportedException>(copied.Heartbeat).Message);

        // Now the context can only be another worker's.
        work.Remove("token");
        Assert.False(copied.GetCancellationToken().CanBeCanceled);
    }

    [Fact]
    public void A_turn_with_a_copy_of_an_activitys_input_fails()
    {
        var input = new ScopeTags(JsonDataConverter.Default).Serialize(new object[] { 5 })!;
        ScopeTags.AddTo(ResponseWith(input));
        Assert.Throws<NotSupportedException>(() => ScopeTags.AddTo(ResponseWith(new string(input.AsSpan()))));

        static P.OrchestratorResponse ResponseWith(string input) =>
            new() { Actions = { new P.OrchestratorAction { ScheduleTask = new() { Name = "Charge", Input = input } } } };
    }

    private sealed class Context(string instanceId) : TaskActivityContext
    {
        public override TaskName Name => "Charge";

        public override string InstanceId => instanceId;
    }
}
