using Akka.Event;
using Xunit;

namespace ActorCluster.Tests;

public sealed class TaskObservationTests : PatientTestKit
{
    [Fact]
    public async Task A_failure_is_logged_with_its_cause_and_a_cancellation_is_not()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        var failing = new TaskCompletionSource();
        var cause = new IOException("broken");

        Task.FromCanceled(new CancellationToken(canceled: true)).Observe("the wait", Sys.Log);
        failing.Task.Observe("the sending", Sys.Log);
        failing.SetException(cause);

        var warning = await ExpectMsgAsync<Warning>();
        Assert.Same(cause, warning.Cause);
        Assert.Contains("the sending", warning.Message.ToString());
    }
}
