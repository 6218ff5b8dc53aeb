using System.Text.Json.Nodes;
using ActorCluster.Sagas.Running;
using static ActorCluster.Sagas.Definitions.SagaFields;

namespace ActorCluster.Sagas.Definitions;

/// <summary>Reads a step's <c>when</c>: <c>{ "value": "{input.total}", "greaterThan": 100 }</c>, or all, any or not of such.</summary>
internal static class SagaCondition
{
    private static readonly string[] s_tests = ["equals", "notEquals", "in", "exists", "greaterThan", "atLeast", "lessThan", "atMost"];

    /// <exception cref="FormatException">It is no condition.</exception>
    public static Func<SagaStepContext, bool> Parse(JsonNode? node, string place)
    {
        var fields = Object(node, place, ["value", .. s_tests, "all", "any", "not"]);
        switch (fields.Select(field => field.Key).Where(name => name != "value").ToArray())
        {
            case ["not"] when fields.Count == 1:
                var inner = Parse(fields["not"], $"{place}.not");
                return context => !inner(context);
            case [("all" or "any") and var name] when fields.Count == 1:
                var parts = Items(fields[name], $"{place}.{name}", "condition").Select(part => Parse(part.Item, part.Place)).ToList();
                return context => name == "all" ? parts.TrueForAll(part => part(context)) : parts.Exists(part => part(context));
            case [var test] when s_tests.Contains(test):
                return SagaTemplate.Placeholder().IsMatch(Text(fields, "value", place))
                    ? Test(fields, test, place)
                    : throw new FormatException($"{place}: 'value' needs a placeholder, such as {{input.total}}");
            default:
                throw new FormatException($"{place}: give 'value' with one of {string.Join(", ", s_tests)}; or one of all, any, not");
        }
    }

    private static Func<SagaStepContext, bool> Test(JsonObject fields, string test, string place)
    {
        var (value, other) = (fields["value"], fields[test]);
        switch (test)
        {
            case "exists":
                var exists = Flag(fields, test, place);
                return context => (FindKept(value, context) ?? Find(value, context)) is not null == exists;
            case "equals" or "notEquals":
                return context => JsonNode.DeepEquals(Find(value, context), Find(other, context)) == (test == "equals");
            case "in":
                var choices = Items(other, $"{place}.in", "value").ToList();
                return context => choices.Exists(choice => JsonNode.DeepEquals(Find(value, context), Find(choice.Item, context)));
            case var _ when other is JsonValue bound && (bound.TryGetValue(out double _) || SagaTemplate.Placeholder().IsMatch($"{bound}")):
                return context => (test, Compare(Number(value, context), Number(other, context)))
                    is ("greaterThan", > 0) or ("atLeast", >= 0) or ("lessThan", < 0) or ("atMost", <= 0);
            default:
                throw new FormatException($"{place}: '{test}' must be a number or a placeholder");
        }
    }

    private static JsonNode? Find(JsonNode? template, SagaStepContext context)
    {
        LostOutputs.RequireNoneIn(template, context, "its condition");
        return FindKept(template, context);
    }

    /// <summary>A value that is missing counts as null.</summary>
    private static JsonNode? FindKept(JsonNode? template, SagaStepContext context)
    {
        try
        {
            return SagaTemplate.FillJson(template, context);
        }
        catch (SagaStepFailedException missing) when (missing.IsUncallable)
        {
            return null;
        }
    }

    // An amount that is missing, or is a text, must not pass for a small one.
    private static JsonValue Number(JsonNode? template, SagaStepContext context) =>
        SagaTemplate.FillJson(template, context) is var found && found is JsonValue number && number.TryGetValue(out double _)
            ? number
            : throw new SagaStepFailedException($"its condition needs a number, and {template} is {found?.ToJsonString() ?? "null"}");

    private static int Compare(JsonValue one, JsonValue other) => one.TryGetValue(out decimal left) && other.TryGetValue(out decimal right)
        ? left.CompareTo(right)
        : one.GetValue<double>().CompareTo(other.GetValue<double>());
}
