using ActorCluster.Core.Events;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Running;
using ActorCluster.Tests.Seeded;

namespace ActorCluster.Tests.Sagas.Simulation;

/// <summary>What must hold of sagas, judged by their definitions and the service's books.</summary>
internal sealed class SagaInvariants(SimulatedLog log, SimulatedBooks books, SagaRegistry registry)
{
    /// <summary>At any time.</summary>
    public void CheckLimits()
    {
        var running =
            log.Sagas.Where(saga => saga is { Definition: SagaSimulation.Limited, IsFinal: false, Flow.Gate: SagaWait.None }).ToList();
        var keys = running.Select(saga => saga.Input.Span[0]).Distinct().Count();
        Demand.That(running.Count <= SagaSimulation.Limit && keys == running.Count, $"more sagas run than the limits allow");
    }

    /// <summary>In the end.</summary>
    public void Check(SagaState saga)
    {
        Demand.That(saga.IsFinal, $"{saga.Id} never ends: {SagaJson.Of(saga).ToJsonString()}");
        var steps = registry.Find(saga.Definition)!.Steps;
        for (var at = 0; at < steps.Count; at++)
        {
            CheckEffect(saga, steps[at]);
            CheckWait(saga, steps[at], at);
            CheckEvent(saga, at);
        }

        var stages = books.Undone.Where(each => each.Saga == saga.Id).Select(each => each.Step[0]).ToList();
        Demand.That(stages.SequenceEqual(stages.OrderDescending()), $"{saga.Id} was not undone in reverse order");
        var begun = saga.History.FirstOrDefault(entry => entry.Outcome == "due")?.AtUnixMs;
        Demand.That(!(begun < saga.Flow?.Plan.StartAtUnixMs), $"{saga.Id} began early");

        var events = ((EventsResult)log.Ask(new EventsQuery(SagaSimulation.Topic, Offset.First, int.MaxValue, int.MaxValue))).Events;
        var told = events.Where(each => each.Key == saga.Id).Select(each => each.Type).ToList();
        var ends = log.Ends.Where(end => end.Saga == saga.Id).Select(end => $"saga.{SagaJson.StatusWord(end.Status)}");
        var repeated = told.CountBy(type => type).Where(type => type is { Key: not "saga.stuck", Value: > 1 });
        Demand.That(
            told.SequenceEqual(ends.Prepend("saga.started")) && !repeated.Any(),
            $"{saga.Id} is {saga.Status}, and its events are {string.Join(", ", told)}");
    }

    private static bool IsWanted(SagaState saga, SagaStep step) => step.Condition?.Invoke(SagaAttempt.ContextOf(saga, true)) ?? true;

    private void CheckEffect(SagaState saga, SagaStep step)
    {
        var (isDone, isUndone) = (books.Done.Contains((saga.Id, step.Name)), books.Undone.Contains((saga.Id, step.Name)));
        var child = log.Sagas.FirstOrDefault(each => each.Id == $"{saga.Id}:{step.Name}");
        Demand.That(IsWanted(saga, step) || (!isDone && child is null), $"{step.Name} of {saga.Id} ran against its condition");
        if (saga.Status == SagaStatus.Completed)
        {
            Demand.That(!isUndone && isDone == (step.IsCall && IsWanted(saga, step)), $"{saga.Id} is completed without {step.Name}");
            return;
        }

        Demand.That(!(step.IsPivot && isDone), $"{saga.Id} was undone after its pivot");
        Demand.That(isDone == isUndone && child?.Status != SagaStatus.Completed, $"{step.Name} of {saga.Id} stays without compensation");
    }

    /// <summary>A reply counts even if it came before the child that it is for.</summary>
    private void CheckEvent(SagaState saga, int step)
    {
        if (saga.History.FirstOrDefault(entry => entry.Step == step && entry.Error == "no event came in time") is { } timeout)
        {
            var replies = ((EventsResult)log.Ask(new EventsQuery("replies", Offset.First, int.MaxValue, int.MaxValue))).Events;
            Demand.That(
                !replies.Any(reply => (reply.Key, reply.Type) == (saga.Id, saga.Steps[step]) && reply.AtUnixMs < timeout.AtUnixMs),
                $"{saga.Steps[step]} of {saga.Id} timed out after its event");
        }
    }

    private static void CheckWait(SagaState saga, SagaStep step, int at)
    {
        var own = saga.History.Where(entry => entry.Step == at && !entry.Compensating).ToList();
        var afterReceipt = own.SkipWhile(entry => entry.Outcome != "received");
        Demand.That(!afterReceipt.Any(entry => entry.Error.EndsWith("in time")), $"{step.Name} of {saga.Id} timed out after its signal");
        if (step.Wait == SagaWait.Timer && own.Find(entry => entry.Outcome == "succeeded") is { } end)
        {
            var before = saga.History.LastOrDefault(entry =>
                saga.Steps[entry.Step][0] < step.Name[0] && entry is { Compensating: false, Outcome: "succeeded" });
            var slept = TimeSpan.FromMilliseconds(end.AtUnixMs - (before?.AtUnixMs ?? saga.StartedUnixMs));
            Demand.That(slept >= step.Duration!(SagaAttempt.ContextOf(saga, true)), $"{step.Name} of {saga.Id} woke early, after {slept}");
        }
    }
}
