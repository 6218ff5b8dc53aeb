using Akka.Actor;

namespace ActorCluster.Runtime;

/// <summary>Waits for one reply. Unlike Akka.NET's <c>Ask</c> it times out by the scheduler, so that seeded runs control it.</summary>
internal sealed class ScheduledAsk(TaskCompletionSource<byte[]?> reply, TimeSpan timeout) : UntypedActor
{
    /// <summary>The reply; null after the timeout, or if the actor system stops first.</summary>
    public static Task<byte[]?> SendAsync(ActorSystem system, string path, byte[] request, TimeSpan timeout)
    {
        var reply = new TaskCompletionSource<byte[]?>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            system.ActorSelection(path).Tell(request, system.ActorOf(Props.Create<ScheduledAsk>(reply, timeout)));
        }
        catch (InvalidOperationException)
        {
            reply.TrySetResult(null); // A stopping system creates no actors.
        }

        return reply.Task;
    }

    protected override void PreStart() => Context.SetReceiveTimeout(timeout);

    protected override void OnReceive(object message)
    {
        reply.TrySetResult(message as byte[]);
        Context.Stop(Self);
    }

    protected override void PostStop() => reply.TrySetResult(null);
}
