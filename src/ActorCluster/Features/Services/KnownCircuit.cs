using ActorCluster.Client.Messages;
using ActorCluster.Core.Workflows.Circuits;

namespace ActorCluster.Services;

/// <summary>A circuit of an instance, from the log of a space. The space is null for the default one.</summary>
internal sealed record KnownCircuit(string? Space, GuardedActivity Activity, WorkerCircuit Circuit)
{
    public const string Kind = "circuit";

    /// <summary>The cause of a circuit for which calls wait.</summary>
    public const string Dependency = "dependency";

    public bool HoldsCalls => Circuit.IsOpen && Activity.Waiting > 0;

    public PartReport Part
    {
        get
        {
            var part = new PartReport(Kind, Activity.Name);
            var error = CircuitText.LastError(Circuit, withCauses: true);
            if (HoldsCalls)
            {
                return part with { Cause = Dependency, Problem = $"it is open{InSpace}{error}" };
            }

            return Circuit.IsOpen ? part with { Cause = "open", Problem = $"no call waits for it{InSpace}{error}" } : part;
        }
    }

    private string InSpace => Space is null ? "" : $" in space '{Space}'";

    /// <summary>Has the words of the node's warning, so that a status prints one. The space may be a tenant's, and so is a cause.</summary>
    public string Warning(bool withCauses) =>
        (withCauses && Space is not null ? $"space {Space}: " : "") + CircuitText.Held(Activity, withCauses);
}

/// <summary>The words for open circuits. Without causes they have only the error's type, because its message can quote data.</summary>
internal static class CircuitText
{
    public static string Held(GuardedActivity activity, bool withCauses)
    {
        var bound = activity.Waiting == GuardedActivity.MaxWaiting ? "at least " : "";
        var calls = bound + PlainText.Count(activity.Waiting, "call", "calls");
        var verb = activity.Waiting == 1 ? "waits" : "wait";
        return $"{calls} of activity '{PlainText.OneLine(activity.Name)}' {verb} behind open circuits"
            + LastError(activity.LastFailed, withCauses);
    }

    /// <summary>Empty for a circuit that an operator has isolated before any failure.</summary>
    public static string LastError(WorkerCircuit circuit, bool withCauses) =>
        circuit.ErrorType == "" ? "" : $"; the last error: {PlainText.OneLine(withCauses ? circuit.LastError : circuit.ErrorType)}";
}
