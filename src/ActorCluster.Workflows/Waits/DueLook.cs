using System.Globalization;
using ActorCluster.Client.Wire;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Waits;

/// <summary>How far the cluster knows a wait to be unmet.</summary>
/// <param name="Ticket">Names the wait among the <see cref="HeldConditions"/> of all workers.</param>
/// <param name="Version">The last version that was tested.</param>
internal readonly record struct SeenVersion(long Ticket, long Version);

/// <summary>A look that a turn owes the cluster, and the action of its response that reports it.</summary>
internal sealed class DueLook(StateWait wait, P.ScheduleTaskAction action)
{
    private const string SeenTag = "actorcluster.seen-version";
    private const string TicketTag = "actorcluster.ticket";
    private const string UnmetTag = "actorcluster.unmet";

    public StateWait Wait => wait;

    public P.ScheduleTaskAction Action => action;

    /// <summary>Null unless this turn begins the wait.</summary>
    public long? NewTicket { get; init; }

    /// <summary>
    /// The wait's own, and then those of other waits for its stream. Empty if only the current state counts: in a first look, and for a
    /// wait that has begun without a ticket.
    /// </summary>
    public List<SeenVersion> Seen { get; init; } = [];

    /// <summary>0 if the wait has none.</summary>
    public long Ticket => NewTicket ?? Seen.FirstOrDefault().Ticket;

    /// <summary>See <see cref="WorkerProtocol.SeenVersions"/>.</summary>
    public static List<SeenVersion> SeenIn(P.OrchestratorRequest request, int actionId)
    {
        var byWait = request.Properties.GetValueOrDefault(WorkerProtocol.SeenVersions)?.StructValue?.Fields;
        var pairs = byWait?.GetValueOrDefault(actionId.ToString(CultureInfo.InvariantCulture))?.StringValue.Split(' ') ?? [];
        return [.. pairs.Select(pair => pair.Split(':')).Select(parts => new SeenVersion(NumberOf(parts[0]), NumberOf(parts[1])))];

        static long NumberOf(string text) => long.Parse(text, CultureInfo.InvariantCulture);
    }

    /// <param name="version">The stream's version.</param>
    /// <param name="result">The step's result; null if it goes on.</param>
    public void Report(long version, string? result)
    {
        action.Tags[SeenTag] = version.ToString(CultureInfo.InvariantCulture);
        action.Input = result;
        if (NewTicket is { } ticket)
        {
            action.Tags[TicketTag] = ticket.ToString(CultureInfo.InvariantCulture);
        }
    }

    /// <summary>Lets the step fail.</summary>
    public void ReportFailure(long version, string errorType, string message)
    {
        Report(version, message);
        action.Tags[WorkerProtocol.LookError] = errorType;
    }

    /// <param name="areUnmet">For each of the other waits, whether it is known to be unmet up to the reported version.</param>
    public void ReportOthers(List<bool> areUnmet)
    {
        if (areUnmet.Contains(true))
        {
            action.Tags[UnmetTag] = string.Concat(areUnmet.Select(isUnmet => isUnmet ? '1' : '0'));
        }
    }
}
