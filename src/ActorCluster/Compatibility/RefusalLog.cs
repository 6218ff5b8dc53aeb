using System.Runtime.CompilerServices;
using ActorCluster.Machine.Wire;
using Akka.Event;

namespace ActorCluster;

/// <summary>Logs the failures that the node's older interfaces return as values, because a bare <c>await</c> drops them.</summary>
/// <remarks>Its full name is a documented log category.</remarks>
internal sealed class RefusalLog(ILoggingAdapter log)
{
    public static RefusalLog None { get; } = new(NoLogger.Instance);

    /// <summary>Returns the call's answer, after logging its failure if it has one.</summary>
    public async Task<Answer> WatchAsync(string subject, Task<Answer> call, [CallerMemberName] string method = "")
    {
        var answer = await call.ConfigureAwait(false);
        if (answer.Failure is { } failure)
        {
            Warn(subject, failure.Code, failure.Message, method);
        }

        return answer;
    }

    public void Warn(string subject, Failure.Types.Code code, string message, [CallerMemberName] string method = "") =>
        log.Warning("{0} ({1}) returned the failure {2}: {3}", method, subject, code, message);
}
