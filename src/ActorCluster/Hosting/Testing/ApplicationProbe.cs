using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.ReadModels;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Hosting.Testing;

/// <summary>Finds the unfinished work of the application's code in one space: handlers, projections, steps and activities.</summary>
internal sealed class ApplicationProbe(IReplica replica, QueryService queries, ICanTell sagas, WorkflowSettings workflows)
{
    private const int MaxStuckShown = 5;

    private static readonly WaitProblem[] Stuck = [WaitProblem.Parked, WaitProblem.Mismatch, WaitProblem.Stalled];

    /// <summary>An actor that is stopping does not answer.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    public async Task RunAsync(WorkSurvey survey, bool isPaused)
    {
        await SurveyConsumersAsync(survey);
        await SurveyReadModelsAsync(survey);
        if (isPaused)
        {
            return;
        }

        // A read comes before the sagas: the state machine answers it after notifying them of all that it has applied.
        await SurveyGroupsAsync(survey);
        await SurveySagasAsync(survey);
        await SurveyWorkersAsync(survey);
        if (survey is { FindsStuck: true, Unfinished.Count: 0 })
        {
            survey.Stuck.AddRange(await FindStuckWorkflowsAsync(survey));
        }

        if (survey is { FindsFailures: true, Unfinished.Count: 0 })
        {
            await FindFailuresAsync(survey);
        }
    }

    private async Task FindFailuresAsync(WorkSurvey survey)
    {
        if ((await AskAsync<WorkAges>(survey, new WorkAgesQuery())).Failed > 0)
        {
            var query = new WorkflowsQuery(MaxStuckShown) { Waits = WaitDepth.ForList, Problems = [WaitProblem.Failed] };
            survey.Failures.AddRange((await AskAsync<WorkflowPage>(survey, query)).Workflows
                .Select(each => $"workflow instance '{each.Id}' of '{each.Name}' has failed. It waits for {each.Waits[0].Text}"));
        }

        foreach (var (topic, group, _, _) in survey.Consumers.Select(each => each.Definition))
        {
            if ((await AskAsync<FailingHandler>(survey, new FailingHandlerQuery(topic, group))).Event is { } failing)
            {
                survey.Failures.Add($"the handler of group '{group}' has failed at offset {failing.Offset} of topic '{topic}', "
                    + $"last in attempt {failing.Failures}: {failing.Reason}");
            }
        }
    }

    /// <summary>Describes the workflow instances that need an operator or other code to go on.</summary>
    private async Task<IEnumerable<string>> FindStuckWorkflowsAsync(WorkSurvey survey)
    {
        var ages = await AskAsync<WorkAges>(survey, new WorkAgesQuery());
        var isUnserved = survey is { ExpectsWorker: true, AllowsUnserved: false } && ages.Queues.Any(queue => queue.IsUnserved);
        if (ages.Parked + ages.Mismatched + ages.Stalled == 0 && !isUnserved)
        {
            return [];
        }

        var query = new WorkflowsQuery(MaxStuckShown)
        {
            Waits = WaitDepth.ForList,
            Problems = isUnserved ? [.. Stuck, WaitProblem.Unserved] : Stuck,
        };
        var page = await AskAsync<WorkflowPage>(survey, query);
        return page.Workflows.Select(each => $"workflow instance '{each.Id}' of '{each.Name}' is stuck. It waits for {each.Waits[0].Text}");
    }

    private async Task SurveyGroupsAsync(WorkSurvey survey)
    {
        foreach (var hook in (await AskAsync<TopicDuties>(survey, new TopicDutiesQuery())).Webhooks)
        {
            await SurveyMemberAsync(survey, hook.Topic, hook.Group, Webhook.Member, running: 0, hasRoom: true);
        }

        foreach (var each in (await AskAsync<FoundSubscriptions>(survey, new SubscriptionsQuery())).Subscriptions)
        {
            await SurveyMemberAsync(survey, each.Topic, each.Group, Subscription.Member, running: 0, hasRoom: true);
        }
    }

    private async Task SurveyConsumersAsync(WorkSurvey survey)
    {
        foreach (var each in survey.Consumers.Where(each => each is { IsRunning: true, Problem: null }))
        {
            await SurveyMemberAsync(
                survey, each.Definition.Topic, each.Definition.Group, each.Member, each.Slots.Count, each.Slots.Free > 0);
        }
    }

    private async Task SurveyMemberAsync(WorkSurvey survey, string topic, string group, string member, int running, bool hasRoom)
    {
        // With an invalid name both queries are rejected, and the consumer is about to report that.
        var due = (await ReadAsync(survey, new ReceiveDueQuery(topic, group, member))).Result as ReceiveDue;
        var found = (await ReadAsync(survey, new GroupStatusQuery(topic, group))).Result as GroupStatuses;
        var status = found?.Groups.SingleOrDefault();
        var held = status?.Members.Where(each => each.Member == member).Sum(each => each.Held) ?? 0;
        var isBusy = Math.Max(held, running) > survey.Time.SleepingCalls(member) || (hasRoom && (due?.AtUnixMs ?? 0) <= survey.NowUnixMs);
        survey.Note(isBusy, $"group {group} of topic {topic} (position {status?.Position}, lag {status?.Lag})");
    }

    /// <summary>A read model must have taken an event before a skip lets retention remove it.</summary>
    private async Task SurveyReadModelsAsync(WorkSurvey survey)
    {
        foreach (var model in queries.Status().Where(model => model is { Problem: null, Topic.Length: > 0 }))
        {
            var end = await AskAsync<OffsetResult>(survey, new OffsetQuery(model.Topic, StartAt.Now));
            survey.Note(model.Position.Next < end.Offset, $"read model {model.Name} (position {model.Position.Value})");
        }
    }

    private async Task SurveySagasAsync(WorkSurvey survey)
    {
        var all = await ProbeAsync<SagaProbe.All>(survey, sagas);
        survey.DueAt(all is { IsBusy: false } ? all.DueUnixMs : 0, "the scheduling of sagas");
        await Task.WhenAll((all?.Actors ?? []).Select(async actor =>
        {
            var asking = ProbeAsync<SagaProbe.One>(survey, actor);
            using var answered = new CancellationTokenSource();
            var one = await Task.WhenAny(asking, actor.WatchAsync(answered.Token)) == asking ? await asking : null;
            await answered.CancelAsync();
            var work = $"saga {actor.Path.Name} (transition {one?.Transitions})";
            lock (survey.Unfinished)
            {
                survey.DueAt(one is { IsBusy: false } ? one.DueUnixMs : 0, work);
                survey.Note(one?.Calls > survey.Time.SleepingCalls(actor.Path.Name), work);
            }
        }));
    }

    private async Task SurveyWorkersAsync(WorkSurvey survey)
    {
        var duties = await AskAsync<WorkflowDuties>(survey, new WorkflowDutiesQuery(workflows.KeepEndedMs) { WithLeases = true });
        survey.Note(survey.ExpectsWorker && duties.Workers.Count == 0, "the connection of the workflow worker");
        survey.Unfinished.UnionWith(
            duties.Leases.Select(lease => $"{lease.Name} of workflow instance {lease.Key.Id} (lease {lease.Number})"));
    }

    /// <returns>Null if the actor does not answer in time, which counts as busy.</returns>
    private static async Task<T?> ProbeAsync<T>(WorkSurvey survey, ICanTell actor)
        where T : class
    {
        try
        {
            return await actor.Ask<T>(new SagaProbe(), ProbeTimeout, survey.Cancellation);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private async Task<T> AskAsync<T>(WorkSurvey survey, Query query)
        where T : QueryResult
    {
        var answer = await ReadAsync(survey, query);
        return answer.Rejection is { } rejection ? throw new CommandFailedException(Failures.Of(rejection)) : (T)answer.Result!;
    }

    private Task<ReadAnswer> ReadAsync(WorkSurvey survey, Query query) => replica.ReadAsync(query, Consistency.Local, survey.Cancellation);
}
