using System.Text.Json;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts.Decisions;

internal enum DecisionSite
{
    Store,
    Request,
    Handler,
    Workflow,
}

internal enum DecisionEnd
{
    Done,
    Refused,
    Unknown,

    /// <summary>It has ended with an error that says that nothing was stored.</summary>
    Failed,
}

/// <param name="Account">The stream.</param>
/// <param name="Change">0 only loads it. A change that would overdraw the account is refused.</param>
/// <param name="IsOptional">Whether the decision goes on after that refusal.</param>
internal sealed record PlanStep(string Account, int Change, bool IsOptional = false);

/// <summary>A generated decision on one to three accounts.</summary>
/// <param name="Id">Its events name it.</param>
/// <param name="Site">Where it runs.</param>
/// <param name="Steps">Each has another account.</param>
/// <param name="LeastTotal">After its steps, it refuses if the accounts had less together.</param>
internal sealed record DecisionPlan(string Id, DecisionSite Site, PlanStep[] Steps, int LeastTotal = 0)
{
    public static readonly string[] Accounts = ["ann", "bob", "cy", "dee"];

    /// <summary>Whether another caller changes all its accounts after the first step of its first run.</summary>
    public bool IsOvertaken { get; init; }

    /// <summary>Whether its code catches the failure of a step, and goes on.</summary>
    public bool IgnoresFailures { get; init; }

    public static DecisionPlan Generate(string id, Random random)
    {
        var site = (DecisionSite)random.Next(4);
        var accounts = Accounts.OrderBy(_ => random.Next()).Take(site == DecisionSite.Store ? 1 : random.Next(1, 4)).ToList();
        var isCommit = site != DecisionSite.Store;
        PlanStep[] steps = [.. accounts.Select(account => new PlanStep(account, NextChange(), isCommit && OneIn(4)))];
        return new(id, site, steps, isCommit && OneIn(3) ? random.Next(200) : 0)
        {
            IsOvertaken = isCommit && OneIn(3),
            IgnoresFailures = isCommit && OneIn(3),
        };

        bool OneIn(int count) => random.Next(count) == 0;

        int NextChange() => OneIn(3) ? 0 : random.Next(-60, 40);
    }

    /// <summary>The model: what the decision does if its accounts have these states.</summary>
    /// <returns>Null for a refusal.</returns>
    public List<Posting>? EffectsOn(Func<string, AccountState> stateOf)
    {
        var overdrawing = Steps.Where(step => stateOf(step.Account).Balance + step.Change < 0).ToList();
        if (overdrawing.Exists(step => !step.IsOptional) || Steps.Sum(step => stateOf(step.Account).Balance) < LeastTotal)
        {
            return null;
        }

        var changes = Steps.Except(overdrawing).Where(step => step.Change != 0);
        return [.. changes.Select(step => new Posting(step.Account, "", Id, step.Change))];
    }

    public override string ToString() => JsonSerializer.Serialize(this);
}

/// <summary>One decision, as its caller has seen it.</summary>
/// <param name="Plan">What it was to do.</param>
/// <param name="End">What its caller was told.</param>
/// <param name="Seen">The states on which its result or refusal was decided; empty for any other end.</param>
/// <param name="Began">A tick before it began.</param>
/// <param name="Ended">A tick after its caller had the outcome.</param>
internal sealed record DecisionCall(DecisionPlan Plan, DecisionEnd End, Dictionary<string, AccountState> Seen, long Began, long Ended)
{
    public override string ToString() => $"{Plan} is {End} on [{string.Join(", ", Seen)}]";
}
