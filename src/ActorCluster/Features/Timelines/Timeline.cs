namespace ActorCluster.Timelines;

/// <summary>Arranges a subject's causes, their other direct effects, and all effects of the subject as one tree of bounded size.</summary>
internal static class Timeline
{
    private const int MaxCauses = 12;
    private const int MaxDepth = 15;
    private const int MaxEffects = 200;

    /// <param name="source">The state.</param>
    /// <param name="subject">An event or a workflow.</param>
    /// <param name="withEffects">False for only the chain of causes.</param>
    public static async Task<TimelineReply> OfAsync(TimelineSource source, TimelineStep subject, bool withEffects = true)
    {
        var root = new Branch(subject, []);
        if (withEffects)
        {
            await ExpandAsync(root);
        }

        var key = subject.Item.Key;
        var cause = await subject.CauseAsync();
        for (var count = 0; cause is not null && count < MaxCauses; count++)
        {
            root = Above(root, cause, withEffects ? await cause.EffectsAsync() : []);
            key ??= cause.Item.Key;
            cause = await cause.CauseAsync();
        }

        if (withEffects)
        {
            await AddOperatorsAsync(source, root);
        }

        List<TimelineItem> items = [.. Flatten(root, subject, depth: 0)];
        return new(items, source.IsRestricted, HasEarlierCauses: cause is not null) { Key = key ?? OnlyKeyOf(items) };
    }

    private static string? OnlyKeyOf(List<TimelineItem> items) =>
        items.Select(item => item.Key).OfType<string>().Distinct().ToList() is [var only] ? only : null;

    /// <summary>Puts each action below its step, before the first effect that is not older.</summary>
    private static async Task AddOperatorsAsync(TimelineSource source, Branch root)
    {
        var branches = BranchesOf(root).ToList();
        var actions = await OperatorSteps.FindAsync(source, branches.Select(branch => branch.Step));
        foreach (var (step, effects) in branches)
        {
            foreach (var action in actions.GetValueOrDefault(step, []))
            {
                var later = effects.FindIndex(effect => effect.Step.Item.At >= action.Item.At && !actions[step].Contains(effect.Step));
                effects.Insert(later < 0 ? effects.Count : later, new(action, []));
            }
        }
    }

    private static IEnumerable<Branch> BranchesOf(Branch root) => root.Effects.SelectMany(BranchesOf).Prepend(root);

    /// <summary>Goes level by level, so that one large branch does not crowd out the subject's other effects.</summary>
    private static async Task ExpandAsync(Branch subject)
    {
        var open = new Queue<(Branch Branch, int Depth)>([(subject, 0)]);
        var count = 0;
        while (open.TryDequeue(out var next))
        {
            if (count >= MaxEffects || next.Depth == MaxDepth)
            {
                next.Branch.Step.MarkIncomplete();
                continue;
            }

            foreach (var effect in await next.Branch.Step.EffectsAsync())
            {
                var branch = new Branch(effect, []);
                next.Branch.Effects.Add(branch);
                count++;
                if (effect.Identity is not null)
                {
                    open.Enqueue((branch, next.Depth + 1));
                }
            }
        }
    }

    private static Branch Above(Branch known, TimelineStep cause, List<TimelineStep> effects)
    {
        var branches = effects.ConvertAll(each => each.Identity == known.Step.Identity ? known : new(each, []));
        return new(cause, branches.Contains(known) ? branches : [.. branches, known]);
    }

    private static IEnumerable<TimelineItem> Flatten(Branch branch, TimelineStep subject, int depth) => branch.Effects
        .SelectMany(effect => Flatten(effect, subject, depth + 1))
        .Prepend(branch.Step.Item with { Depth = depth, IsSubject = branch.Step == subject });

    private sealed record Branch(TimelineStep Step, List<Branch> Effects);
}
