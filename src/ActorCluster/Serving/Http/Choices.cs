using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>Reads a value that must be one of a few words, or within bounds. Any other is a <see cref="BadRequestException"/>.</summary>
internal static class Choices
{
    /// <summary>Returns null if no word is given.</summary>
    public static T? Parse<T>(string name, string? word)
        where T : struct, Enum => string.IsNullOrEmpty(word) ? null : Words.Find<T>(word)
            ?? throw new BadRequestException($"{name} is '{PlainText.OneLine(word)}'; it must be {string.Join(", ", Words.All<T>())}");

    /// <summary>A query parameter that is a whole number.</summary>
    public static int Count(HttpContext context, string name, int otherwise, int min, int max) =>
        context.Request.Query[name].ToString() is not { Length: > 0 } text ? otherwise
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count >= min && count <= max ? count
        : throw new BadRequestException($"{name} is '{PlainText.OneLine(text)}'; it must be a whole number from {min} to {max}");
}
