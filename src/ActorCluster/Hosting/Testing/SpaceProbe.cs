using ActorCluster.Background;
using ActorCluster.Keys;
using ActorCluster.Replication.Requests;

namespace ActorCluster.Hosting.Testing;

/// <summary>The test clock's access to one space. It runs the background tasks that are due, and finds the unfinished work.</summary>
internal sealed class SpaceProbe(
    ReplicaGroup group,
    Task whenServing,
    NodeView view,
    PauseView pause,
    BackgroundRunner background,
    InFlightRequests requests,
    KeyLeases leases,
    ApplicationProbe application)
{
    /// <summary>Null for the default space.</summary>
    public string? Space => group.Space;

    /// <inheritdoc cref="KeyLeases.Age"/>
    public void AgeLeases(TimeSpan skipped, HashSet<long> except) => leases.Age(skipped, except);

    public async Task RunAsync(WorkSurvey survey)
    {
        try
        {
            survey.Note(!whenServing.IsCompleted, "the start of a space");
            await (whenServing.IsCompleted ? SurveyAsync(survey) : Task.CompletedTask);
        }
        catch (ReadUnavailableException) when (!group.IsDefault)
        {
            survey.Note(true, "the stop of a space");
        }
    }

    private async Task SurveyAsync(WorkSurvey survey)
    {
        var before = (view.Machine.Applied, survey.Time.Activity);
        survey.Note(survey.Time.MayHaveQueuedWork(), "an idle thread pool after a timer's callback");
        survey.Note(pause.IsOrdered != pause.IsRecorded, "the recording of a pause");
        survey.Note(survey.Time.IsBusy(), "code that a timer has woken");
        foreach (var (task, dueUnixMs) in await background.RunForTestClockAsync().WaitAsync(survey.Cancellation))
        {
            survey.DueAt(dueUnixMs, $"{task} (due at {dueUnixMs})");
        }

        await application.RunAsync(survey, pause.IsPaused);
        foreach (var lease in leases.Ids().Except(survey.Time.KeptLeases()))
        {
            survey.DueAt(survey.NowUnixMs + (long)leases.Remaining(lease).TotalMilliseconds, $"the end of lease {lease}");
        }

        survey.Note(requests.Count > 0 || before != (view.Machine.Applied, survey.Time.Activity), "a steady stream of requests");
    }
}
