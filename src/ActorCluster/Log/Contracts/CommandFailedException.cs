using ActorCluster.Machine.Wire;

namespace ActorCluster;

/// <summary>Thrown if a command was refused, or if its outcome is unknown.</summary>
/// <param name="failure">The failure in the command's answer.</param>
internal sealed class CommandFailedException(Failure failure) : Exception(failure.Message)
{
    /// <summary>The kind of failure; <see cref="Failure.Types.Code.OutcomeUnknown"/> if the command may have been applied.</summary>
    public Failure.Types.Code Code => failure.Code;

    internal Failure Failure => failure;
}

/// <summary>Turns failed answers into exceptions.</summary>
internal static class AnswerExtensions
{
    /// <summary>Returns the answer if the command was applied, and throws otherwise.</summary>
    /// <exception cref="CommandFailedException">The answer is a failure.</exception>
    public static Answer EnsureSuccess(this Answer answer) =>
        answer.Failure is { } failure ? throw new CommandFailedException(failure) : answer;
}
