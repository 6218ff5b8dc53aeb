using ActorCluster.Core.Records;

namespace ActorCluster.Core.Workflows.Circuits;

/// <summary>The breaker that one worker declares for an activity. The rules apply the timeout, and the worker's node the rest.</summary>
/// <param name="Activity">The activity.</param>
/// <param name="Name">The breaker's name at the worker's node.</param>
/// <param name="TimeoutMs">The time for an attempt whose call names none.</param>
/// <param name="MaxFailures">The failures in a row that open it.</param>
/// <param name="ResetAfterMs">The first back-off.</param>
/// <param name="MaxResetAfterMs">The longest back-off.</param>
internal sealed record DeclaredBreaker(
    string Activity, string Name, long TimeoutMs, int MaxFailures, long ResetAfterMs, long MaxResetAfterMs)
{
    private const string NamePrefix = "activity:";
    private const long DayMs = 86_400_000;

    /// <summary>Whether the node's breaker already refuses calls when the worker connects.</summary>
    public bool StartsOpen { get; init; }

    /// <summary>The ID of the worker's instance.</summary>
    public string Instance => Name[(Name.LastIndexOf('@') + 1)..];

    /// <summary>The space is null for the default one.</summary>
    public static string NameOf(string? space, string activity, string instance) =>
        $"{NamePrefix}{(space is null ? "" : space + ":")}{activity}@{instance}";

    public static bool IsName(string breaker) => breaker.StartsWith(NamePrefix, StringComparison.Ordinal) && breaker.Contains('@');

    public static DeclaredBreaker Read(ref CompactReader reader) =>
        new(reader.Text(), reader.Text(), reader.Number(), (int)reader.Number(), reader.Number(), reader.Number())
        {
            StartsOpen = reader.Flag(),
        };

    public static void Write(RecordWriter writer, DeclaredBreaker breaker)
    {
        writer.Text(breaker.Activity);
        writer.Text(breaker.Name);
        writer.Numbers(breaker.TimeoutMs, breaker.MaxFailures, breaker.ResetAfterMs, breaker.MaxResetAfterMs);
        writer.Flag(breaker.StartsOpen);
    }

    public Rejection? Check()
    {
        var areTimesValid = TimeoutMs is > 0 and <= DayMs && ResetAfterMs > 0 && MaxResetAfterMs >= ResetAfterMs;
        if (!areTimesValid || MaxResetAfterMs > DayMs || MaxFailures is < 1 or > 1000)
        {
            return new(
                RejectionReason.Invalid,
                "a breaker needs 1 to 1000 failures, times from 1 ms to a day, and a longest back-off that is not below the first");
        }

        return WorkflowNames.CheckName("activity's name", Activity);
    }
}
