using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace ActorCluster.Sagas.Calls;

/// <summary>The outputs for an untyped step in C#. Reading one that was too large to keep fails the step.</summary>
internal sealed class GuardedOutputs(IReadOnlyDictionary<string, string> outputs, IReadOnlyList<string> lost)
    : IReadOnlyDictionary<string, string>
{
    public int Count => outputs.Count;

    public IEnumerable<string> Keys => outputs.Keys;

    public IEnumerable<string> Values => Keys.Select(step => this[step]);

    public string this[string key] => outputs[Kept(key)];

    public bool ContainsKey(string key) => outputs.ContainsKey(key);

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out string value) => outputs.TryGetValue(Kept(key), out value);

    public IEnumerator<KeyValuePair<string, string>> GetEnumerator() =>
        Keys.Select(step => KeyValuePair.Create(step, this[step])).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private string Kept(string step) => lost.Contains(step)
        ? throw new SagaStepFailedException($"the output of step '{step}' was too large to keep") { MayHaveHappened = true }
        : step;
}
