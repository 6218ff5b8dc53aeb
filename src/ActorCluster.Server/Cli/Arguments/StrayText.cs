using System.Text;
using System.Text.RegularExpressions;

namespace ActorCluster.Server.Cli.Arguments;

/// <summary>Notices published text that was probably meant as JSON: it begins like an object, or is among some.</summary>
internal sealed partial class StrayText
{
    private (long Number, string Text)? _first;
    private bool _hasObjects;
    private bool _hasWarned;

    /// <summary>Takes the next event of the input.</summary>
    /// <returns>A warning, at most once; otherwise null.</returns>
    public string? Add(long number, string text, bool isJson)
    {
        _first ??= isJson ? null : (number, text);
        _hasObjects = _hasObjects || BeginsLikeObject().IsMatch(text);
        if (_hasWarned || !_hasObjects || _first is not { } first)
        {
            return null;
        }

        _hasWarned = true;
        return $"warning: event {first.Number} of the input is published as text, because it is not JSON: "
            + JsonText.ProblemIn(Encoding.UTF8.GetBytes(first.Text), JsonText.MaxDepth);
    }

    /// <summary>Also with the quotes of Python or a word processor, or with none, as a shell can leave it.</summary>
    [GeneratedRegex("""^[\s\[]*\{\s*(["'“„]|\w+\s*:)""")]
    private static partial Regex BeginsLikeObject();
}
