using System.Globalization;
using System.Reflection;

namespace ActorCluster.TestSupport;

/// <summary>The seconds that each class of tests takes in a tier. A file in tests/durations has one line for each class.</summary>
internal static class ClassDurations
{
    private static readonly string Folder = typeof(ClassDurations).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(metadata => metadata.Key == "Durations").Value!;

    public static Dictionary<string, double> Read(bool isLong) => File.ReadLines(FileOf(isLong))
        .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .Where(fields => fields.Length > 0)
        .ToDictionary(fields => fields[1], fields => double.Parse(fields[0], CultureInfo.InvariantCulture));

    /// <summary>Replaces one class's line, so that a run of some classes, or an interrupted one, keeps the other lines.</summary>
    public static void Write(bool isLong, string className, TimeSpan duration)
    {
        // The processes of several projects can record at once.
        using var turn = new Mutex(initiallyOwned: false, "actorcluster-durations");
        turn.WaitOne();
        try
        {
            var seconds = Read(isLong);
            seconds[className] = duration.TotalSeconds;
            var lines = seconds.OrderBy(each => each.Key, StringComparer.Ordinal)
                .Select(each => string.Create(CultureInfo.InvariantCulture, $"{each.Value,6:0.0} {each.Key}\n"));
            File.WriteAllText($"{FileOf(isLong)}.new", string.Concat(lines));
            File.Move($"{FileOf(isLong)}.new", FileOf(isLong), overwrite: true);
        }
        finally
        {
            turn.ReleaseMutex();
        }
    }

    private static string FileOf(bool isLong) => Path.Combine(Folder, isLong ? "long.txt" : "default.txt");
}
