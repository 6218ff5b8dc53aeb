namespace ActorCluster.Sagas.Children;

/// <summary>
/// Finds conditions that name a step which an inline child does not have: the value would always count as null. Only starts are checked,
/// so sagas under way go on. A child that is given by name may have that step in another version.
/// </summary>
internal static class ChildOutputCheck
{
    public static string? Problem(SagaDefinition definition) => definition.OutputsInConditions
        .Select(placeholder => Problem(definition, placeholder, placeholder[..^1].Split('.', '[').AsSpan(1)))
        .Concat(definition.Steps.Select(step => step.Child?.Inline).OfType<SagaDefinition>().Select(Problem))
        .FirstOrDefault(problem => problem is not null);

    private static string? Problem(SagaDefinition definition, string placeholder, ReadOnlySpan<string> path)
    {
        var name = path[0];
        return definition.Steps.FirstOrDefault(step => step.Name == name) switch
        {
            null => $"{placeholder} names nothing: the child '{definition.Name}' has no step '{name}'",
            { Child.Inline: { } child } when path.Length > 1 => Problem(child, placeholder, path[1..]),
            _ => null,
        };
    }
}
