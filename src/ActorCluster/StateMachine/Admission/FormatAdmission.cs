using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.StateMachine;

/// <summary>
/// Has the members agree on the latest log format before the first command that its rules affect. If they cannot, a command that earlier
/// releases know passes with its earlier meaning, and any other is refused.
/// </summary>
internal sealed class FormatAdmission(FormatAgreement agreement, Func<ParsedCommand, CancellationToken, Task<Answer>> execute)
{
    public Task<Answer> ExecuteAsync(ParsedCommand command, CancellationToken token) =>
        agreement.IsAgreed || !IsAffected(command) ? execute(command, token) : AgreeFirstAsync(command, token);

    private static bool IsAffected(ParsedCommand command)
    {
        foreach (var operation in command.Operations)
        {
            if (operation.Kind.IsRevised(operation.Value, isAlone: command.Operations.Length == 1))
            {
                return true;
            }
        }

        return command.Format == LogFormat.Known;
    }

    private async Task<Answer> AgreeFirstAsync(ParsedCommand command, CancellationToken token)
    {
        try
        {
            if (!await agreement.AgreeOnFormatAsync(token) && command.Format == LogFormat.Known)
            {
                var reason = $"this needs a later release at {string.Join(", ", agreement.Blockers)}: upgrade or start them first";
                return Failures.Of(Failure.Types.Code.Unavailable, reason);
            }
        }
        catch (ReadUnavailableException alone)
        {
            return Failures.Of(Failure.Types.Code.Unavailable, alone.Message);
        }

        return await execute(command, token);
    }
}
