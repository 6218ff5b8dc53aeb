using System.Runtime.CompilerServices;

namespace ActorCluster.Hocon;

/// <summary>A text that is read, and the full path of its file; null where a program has handed the text over.</summary>
internal sealed record HoconSource(string? Path, string Text);

/// <summary>A place in a text. Line and column are counted only when a message needs them.</summary>
internal readonly record struct HoconPlace(HoconSource Source, int Offset)
{
    public override string ToString()
    {
        var before = Source.Text.AsSpan(0, Math.Min(Offset, Source.Text.Length));
        var place = $"line {before.Count('\n') + 1}, column {before.Length - before.LastIndexOf('\n')}";
        return Source.Path is null ? place : $"{Source.Path}, {place}";
    }

    public HoconException Error(string message, Exception? cause = null) => new($"{this}: {message}", cause);

    /// <summary>Ends a recursion that this thread's stack would not hold.</summary>
    public void EnsureStack()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw Error("values and substitutions lie too deep within one another");
        }
    }
}

/// <summary>Why a text cannot be used; the message has the place and the fix.</summary>
internal sealed class HoconException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>What no settings file reaches. Beyond these a text would take the memory or the stack of the process.</summary>
internal static class HoconLimits
{
    /// <summary>Objects, lists and includes within one another.</summary>
    public const int Levels = 100;

    /// <summary>Values of which each needs the next one.</summary>
    public const int ChainedValues = 300;

    /// <summary>Substitutions that are followed in all.</summary>
    public const int Substitutions = 1_000_000;

    /// <summary>Files that are included in all.</summary>
    public const int Includes = 1_000;

    /// <summary>Bytes of a file, characters of a value and of the resolved text, items of a list.</summary>
    public const int Length = 4 << 20;
}
