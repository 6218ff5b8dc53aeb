using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.StateMachine;

namespace ActorCluster.Legacy.Admission;

/// <summary>A log follows the rules of the formats 1 to 5 until its first agreement. That is also true of a new cluster's log.</summary>
internal static class UnagreedLog
{
    /// <summary>Whether a command needs no agreement, because those formats have its kinds and give it today's result.</summary>
    public static bool MayTake(ParsedCommand command)
    {
        foreach (var operation in command.Operations)
        {
            if (HadOtherRules(operation.Value, isAlone: command.Operations.Length == 1))
            {
                return false;
            }
        }

        return command.Format < LogFormat.CheckedOutcomes;
    }

    private static bool HadOtherRules(Operation operation, bool isAlone) => operation switch
    {
        Publish publish => !isAlone || publish.ExpectedLast is not null,
        RedriveGroup or DeleteTopic or ConfigureTopic { Options.RemoveConsumed: true } => true,
        _ => false,
    };
}
