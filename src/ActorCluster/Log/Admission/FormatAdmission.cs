using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.StateMachine;

/// <summary>
/// Has the members agree on a log format before the first command that its rules affect. If they cannot, a command that earlier releases
/// know passes with its earlier meaning, and any other is refused.
/// </summary>
internal sealed class FormatAdmission(FormatAgreement agreement, Func<ParsedCommand, CancellationToken, Task<Answer>> execute)
{
    public Task<Answer> ExecuteAsync(ParsedCommand command, CancellationToken token) =>
        agreement.IsAgreedOn(LogFormat.Known) || agreement.IsAgreedOn(Math.Max(RequirementOf(command), RevisionOf(command)))
            ? execute(command, token)
            : AgreeFirstAsync(command, token);

    /// <summary>Earlier formats have no agreement; <see cref="UpgradeGate"/> checks them.</summary>
    private static int RequirementOf(ParsedCommand command) => command.Format >= LogFormat.CheckedOutcomes ? command.Format : 0;

    private static int RevisionOf(ParsedCommand command)
    {
        var format = 0;
        foreach (var operation in command.Operations)
        {
            if (operation.Kind.IsRevised(operation.Value, isAlone: command.Operations.Length == 1))
            {
                format = Math.Max(format, operation.Kind.RevisedIn);
            }
        }

        return format;
    }

    private async Task<Answer> AgreeFirstAsync(ParsedCommand command, CancellationToken token)
    {
        try
        {
            if (!await agreement.AgreeOnFormatAsync(RequirementOf(command), token))
            {
                var blockers = agreement.BlockersOf(command.Format) is { Count: > 0 } known ? string.Join(", ", known) : "some members";
                var reason = $"this needs a later release at {blockers}: upgrade or start them first";
                return Failures.Of(Failure.Types.Code.Unavailable, reason);
            }

            await agreement.AgreeOnFormatAsync(RevisionOf(command), token);
        }
        catch (ReadUnavailableException alone)
        {
            return Failures.Of(Failure.Types.Code.Unavailable, alone.Message);
        }

        return await execute(command, token);
    }
}
